package io.reactivelock.fencing.mutiny;

import io.smallrye.mutiny.Uni;
import io.vertx.core.Future;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.SqlConnection;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.hibernate.engine.creation.internal.SessionCreationOptions;
import org.hibernate.engine.jdbc.spi.SqlExceptionHelper;
import org.hibernate.engine.jdbc.spi.SqlStatementLogger;
import org.hibernate.internal.SessionFactoryImpl;
import org.hibernate.reactive.context.impl.BaseKey;
import org.hibernate.reactive.mutiny.Mutiny;
import org.hibernate.reactive.mutiny.impl.MutinySessionFactoryImpl;
import org.hibernate.reactive.mutiny.impl.MutinySessionImpl;
import org.hibernate.reactive.pool.impl.SqlClientPool;
import org.hibernate.reactive.session.ReactiveSession;
import org.hibernate.reactive.session.impl.ReactiveSessionImpl;

/** Opens sessions on a given connection. Hibernate Reactive has no API for that, so this class uses its internals. */
final class PersistenceUnit {
    private final SessionFactoryImpl core;
    private final MutinySessionFactoryImpl factory;
    private final Pool pool;

    PersistenceUnit(Mutiny.SessionFactory factory, Pool pool) {
        // the argument can be a proxy of Quarkus, which has only the methods of the interface
        this.core = (SessionFactoryImpl) factory.getCache().getSessionFactory();
        this.factory = new MutinySessionFactoryImpl(core);
        this.pool = pool;
        if (core.getCurrentTenantIdentifierResolver() != null
                || core.getSessionFactoryOptions().isMultiTenancyEnabled()) {
            throw new IllegalArgumentException(
                    "factory must have one tenant, because each session uses the guard's pool");
        }
    }

    /** Runs a task on the current Vert.x context, or on a new one. */
    Executor contexts() {
        return factory.getContext();
    }

    Uni<ReactiveSession> open(SqlConnection connection) {
        return Uni.createFrom()
                .completionStage(new OneConnection(connection).getConnection())
                .map(lent -> new ReactiveSessionImpl(core, (SessionCreationOptions) core.withOptions(), lent));
    }

    Mutiny.Session forMutiny(ReactiveSession session) {
        return new MutinySessionImpl(session, factory);
    }

    /** Makes a session the one that Panache and the factory find on the current Vert.x context. */
    void makeCurrent(Mutiny.Session session) {
        factory.getContext().put(new BaseKey<>(Mutiny.Session.class, factory.getUuid()), session);
    }

    /** Hibernate's adapter for Vert.x pools, which alone can create its kind of connection. */
    private final class OneConnection extends SqlClientPool {
        private static final long serialVersionUID = 1L;

        private final transient SqlConnection connection;

        OneConnection(SqlConnection connection) {
            this.connection = connection;
        }

        @Override
        protected Pool getPool() {
            Class<?>[] type = {Pool.class};
            return (Pool) Proxy.newProxyInstance(Pool.class.getClassLoader(), type, (proxy, method, arguments) -> {
                try {
                    return method.getName().equals("getConnection")
                            ? Future.succeededFuture(connection)
                            : method.invoke(pool, arguments);
                } catch (InvocationTargetException e) {
                    throw e.getTargetException();
                }
            });
        }

        @Override
        protected SqlStatementLogger getSqlStatementLogger() {
            return core.getJdbcServices().getSqlStatementLogger();
        }

        @Override
        public SqlExceptionHelper getSqlExceptionHelper() {
            return core.getJdbcServices().getSqlExceptionHelper();
        }

        @Override
        public CompletionStage<Void> getCloseFuture() {
            return CompletableFuture.completedFuture(null);
        }
    }
}
