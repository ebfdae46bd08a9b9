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
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** The web page with the locks of one run, on a free loopback port. */
final class DemoPage {
    private static final Duration TIMEOUT = Duration.ofSeconds(15);

    private DemoPage() {}

    /** Serves the page until the resources close, and returns its address, unless the store cannot list its locks. */
    static Optional<URI> open(DemoServers servers, Resources resources) {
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
        return Optional.of(resources.open(() -> serve(page)).uri());
    }

    private static LockPageServer serve(LockPage page) {
        InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        try {
            return LockPageServer.start(page, address, List.of());
        } catch (IOException e) {
            throw new DemoException("The web page cannot be served: " + DemoFailures.reason(e) + ".", e);
        }
    }
}
