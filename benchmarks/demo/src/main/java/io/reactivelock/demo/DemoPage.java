package io.reactivelock.demo;

import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.operate.LockOperations;
import io.reactivelock.operate.page.LockPage;
import io.reactivelock.operate.page.LockPageServer;
import io.reactivelock.spi.LockBackend;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;

/**
 * The web page with the locks of one run, on a free loopback port.
 *
 * @param operations the page's view of the lock store
 * @param uri the address for a browser
 */
record DemoPage(LockOperations operations, URI uri) {
    private static final Duration TIMEOUT = Duration.ofSeconds(15);

    /** Serves the page until the resources close. Returns empty if the store cannot list its locks. */
    static Optional<DemoPage> open(DemoServers servers, boolean revoking, Resources resources) {
        ModeRun.Setting setting = servers.setting();
        DemoDatabase database = DemoDatabase.open(setting.database(), setting.schema());
        LockBackend backend = Session.backend(setting.locks(), setting.run(), database);
        resources.open(() ->
                (AutoCloseable) () -> backend.close().then(database.close()).block(TIMEOUT));
        if (backend.directory().flatMap(directory -> directory.listing()).isEmpty()) {
            return Optional.empty();
        }
        LockOperations operations =
                LockOperations.create(backend).guard(database.guard(FencingGuardOptions.defaults()));
        LockPage page = LockPage.create(operations, Objects.requireNonNullElse(servers.locks(), servers.stock()));
        LockPageServer server = resources.open(() -> serve(page, revoking));
        return Optional.of(new DemoPage(operations, server.uri()));
    }

    private static LockPageServer serve(LockPage page, boolean revoking) {
        InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        try {
            return revoking
                    ? LockPageServer.startRevoking(page, address, System.getProperty("user.name"))
                    : LockPageServer.start(page, address);
        } catch (IOException e) {
            throw new DemoException("The web page cannot be served: " + DemoFailures.reason(e) + ".", e);
        }
    }
}
