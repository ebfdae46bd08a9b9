package io.reactivelock.spring.internal.databases;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryMetadata;
import io.r2dbc.spi.Wrapped;
import java.util.stream.Stream;
import org.springframework.r2dbc.connection.DelegatingConnectionFactory;
import org.springframework.r2dbc.connection.TransactionAwareConnectionFactoryProxy;
import org.springframework.util.ClassUtils;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/** Chooses the factory on which the library sends its own statements, given the application's primary one. */
final class OwnFactories {
    private static final boolean HAS_SPRING = ClassUtils.isPresent(
            "org.springframework.r2dbc.connection.DelegatingConnectionFactory", OwnFactories.class.getClassLoader());

    private OwnFactories() {}

    /** The guard commits by itself, so it must not get the connection of the application's transaction. */
    static ConnectionFactory forGuard(ConnectionFactory primary) {
        return HAS_SPRING ? Spring.unshared(primary) : primary;
    }

    /**
     * A router chooses by the subscriber's Context, which a renewal lacks. All locks therefore live in the database that
     * it chooses for an empty Context.
     */
    static ConnectionFactory forLocks(ConnectionFactory primary) {
        ConnectionFactory factory = forGuard(primary);
        return HAS_SPRING && Spring.mayRoute(factory) ? new WithoutContext(factory) : factory;
    }

    private record WithoutContext(ConnectionFactory router) implements ConnectionFactory, Wrapped<ConnectionFactory> {
        @Override
        public Mono<Connection> create() {
            return Mono.<Connection>from(router.create()).contextWrite(ofCaller -> Context.empty());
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

    /** A class of its own, so that the JVM loads it only with spring-r2dbc. */
    private static final class Spring {
        static ConnectionFactory unshared(ConnectionFactory factory) {
            return factory instanceof TransactionAwareConnectionFactoryProxy sharing
                    ? unshared(sharing.getTargetConnectionFactory())
                    : factory;
        }

        /** Only a pool or a driver surely ignores the Context. */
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
