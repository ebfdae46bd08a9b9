package io.reactivelock.postgresql;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;

import io.r2dbc.pool.ConnectionPool;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.MovedEndpointContract;
import io.reactivelock.testservers.PostgresCopy;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.TcpProxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;

@Tag("nightly")
class PostgresMovedEndpointTest implements MovedEndpointContract {
    @Override
    public Deployment deploy(OldServer old) {
        return new Servers(old);
    }

    /** A primary behind a gateway. A standby takes over, except when the old address still serves the same data. */
    private static final class Servers implements Deployment {
        private final PostgresServer primary = PostgresServer.start();
        private final PostgresFixture fixture = new PostgresFixture(primary);
        private final TcpProxy gateway = TcpProxy.to(primary.host(), primary.port());
        private final List<Runnable> closings = new ArrayList<>();
        private final OldServer old;

        Servers(OldServer old) {
            this.old = old;
        }

        @Override
        public InetSocketAddress first() {
            return new InetSocketAddress(gateway.host(), gateway.port());
        }

        @Override
        public LockBackend open(InetSocketAddress address) {
            ConnectionPool pool =
                    PostgresFixture.pool(fixture.factory(address.getHostString(), address.getPort(), Map.of()), 2);
            // the contract cuts the connections first
            closings.add(() -> pool.close().onErrorComplete().block(PATIENCE));
            return PostgresLockBackend.create(pool);
        }

        @Override
        public InetSocketAddress failOver() {
            if (old == OldServer.STAYS_UP) {
                return new InetSocketAddress(primary.host(), primary.port());
            }
            PostgresCopy standby = PostgresCopy.standby(primary);
            closings.add(standby::close);
            standby.promote();
            fixture.execute("ALTER SYSTEM SET default_transaction_read_only = on");
            fixture.execute("SELECT pg_reload_conf()");
            waitUntil(
                    "read-only",
                    () -> fixture.query("SHOW transaction_read_only").equals("on"));
            return new InetSocketAddress(InetAddress.getLoopbackAddress(), standby.port());
        }

        @Override
        public void close() {
            try (primary;
                    fixture;
                    gateway) {
                closings.forEach(Runnable::run);
                fixture.execute("SET default_transaction_read_only = off"); // the fixture drops its schema
            }
        }
    }
}
