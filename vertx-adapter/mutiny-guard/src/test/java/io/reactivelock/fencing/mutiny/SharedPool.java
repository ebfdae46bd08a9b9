package io.reactivelock.fencing.mutiny;

import io.vertx.core.Vertx;
import io.vertx.sqlclient.Pool;
import org.hibernate.cfg.Configuration;
import org.hibernate.engine.jdbc.spi.SqlExceptionHelper;
import org.hibernate.engine.jdbc.spi.SqlStatementLogger;
import org.hibernate.reactive.mutiny.Mutiny;
import org.hibernate.reactive.pool.ReactiveConnectionPool;
import org.hibernate.reactive.provider.ReactiveServiceRegistryBuilder;
import org.hibernate.reactive.vertx.VertxInstance;

/** Gives an application's pool to any version of Hibernate Reactive. */
public final class SharedPool {
    private SharedPool() {}

    /** Blocks while Hibernate asks the database for its version. */
    public static Mutiny.SessionFactory sessionFactory(Vertx vertx, Pool pool, Class<?>... entities) {
        return new Configuration()
                .addAnnotatedClasses(entities)
                .buildSessionFactory(new ReactiveServiceRegistryBuilder()
                        .addService(VertxInstance.class, (VertxInstance) () -> vertx)
                        .addService(ReactiveConnectionPool.class, adapter(pool))
                        .applySetting("hibernate.jdbc.batch_size", 10)
                        .build())
                .unwrap(Mutiny.SessionFactory.class);
    }

    private static ReactiveConnectionPool adapter(Pool pool) {
        try {
            return (ReactiveConnectionPool) PersistenceUnit.internal("pool", "ExternalSqlClientPool")
                    .getConstructor(Pool.class, SqlStatementLogger.class, SqlExceptionHelper.class)
                    .newInstance(pool, new SqlStatementLogger(), new SqlExceptionHelper(false));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }
}
