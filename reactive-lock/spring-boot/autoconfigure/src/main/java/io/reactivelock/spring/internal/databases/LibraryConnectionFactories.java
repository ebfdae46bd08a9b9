package io.reactivelock.spring.internal.databases;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryMetadata;
import io.r2dbc.spi.Wrapped;
import io.reactivelock.spring.internal.OptionalClasses;
import java.util.stream.Stream;
import org.springframework.r2dbc.connection.DelegatingConnectionFactory;
import org.springframework.r2dbc.connection.TransactionAwareConnectionFactoryProxy;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/** Derives the {@link ConnectionFactory} for the library's own statements from the application's primary one. */
public final class LibraryConnectionFactories {
    private static final boolean HAS_SPRING =
            OptionalClasses.has("org.springframework.r2dbc.connection.DelegatingConnectionFactory");

    private LibraryConnectionFactories() {}

    /** Removes transaction-aware proxies. The guard commits, so it must not join the application's transaction. */
    public static ConnectionFactory forGuard(ConnectionFactory primary) {
        return HAS_SPRING ? Spring.unshared(primary) : primary;
    }

    /**
     * Also hides the subscriber's Context from routers. A renewal lacks that Context, so all locks must live in the
     * database that the router chooses for an empty one.
     */
    static ConnectionFactory forLocks(ConnectionFactory primary) {
        ConnectionFactory factory = forGuard(primary);
        return HAS_SPRING && Spring.mayRoute(factory) ? new WithoutContext(factory) : factory;
    }

    private record WithoutContext(ConnectionFactory router) implements ConnectionFactory, Wrapped<ConnectionFactory> {
        @Override
        public Mono<Connection> create() {
            return Mono.<Connection>from(router.create()).contextWrite(ignored -> Context.empty());
        }

        @Override
        public ConnectionFactoryMetadata getMetadata() {
            return router.getMetadata();
        }

        @Override
        public ConnectionFactory unwrap() {
            return router;
        }
    }

    /** Isolates the optional dependency on spring-r2dbc. */
    private static final class Spring {
        static ConnectionFactory unshared(ConnectionFactory factory) {
            return factory instanceof TransactionAwareConnectionFactoryProxy sharing
                    ? unshared(sharing.getTargetConnectionFactory())
                    : factory;
        }

        /** Returns whether the factory may route by the Context. Only pools and drivers are known not to. */
        static boolean mayRoute(ConnectionFactory factory) {
            if (factory instanceof DelegatingConnectionFactory) {
                return true;
            }
            if (factory instanceof Wrapped<?> wrapper && wrapper.unwrap() instanceof ConnectionFactory inner) {
                return mayRoute(inner);
            }
            return Stream.of("io.r2dbc.", "org.mariadb.", "io.asyncer.")
                    .noneMatch(factory.getClass().getName()::startsWith);
        }
    }
}
