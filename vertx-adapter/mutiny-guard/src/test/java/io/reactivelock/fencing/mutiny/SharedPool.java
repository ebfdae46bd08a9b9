package io.reactivelock.fencing.mutiny;

import io.vertx.core.Vertx;
import io.vertx.sqlclient.Pool;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.hibernate.cfg.Configuration;
import org.hibernate.engine.jdbc.spi.SqlExceptionHelper;
import org.hibernate.engine.jdbc.spi.SqlStatementLogger;
import org.hibernate.reactive.mutiny.Mutiny;
import org.hibernate.reactive.pool.ReactiveConnectionPool;
import org.hibernate.reactive.pool.impl.SqlClientPool;
import org.hibernate.reactive.provider.ReactiveServiceRegistryBuilder;
import org.hibernate.reactive.vertx.VertxInstance;

/** Gives an application's pool to Hibernate Reactive. */
public final class SharedPool extends SqlClientPool {
    private static final long serialVersionUID = 1L;

    private final transient Pool pool;

    private SharedPool(Pool pool) {
        this.pool = pool;
    }

    /** Blocks while Hibernate asks the database for its version. */
    public static Mutiny.SessionFactory sessionFactory(Vertx vertx, Pool pool, Class<?>... entities) {
        return new Configuration()
                .addAnnotatedClasses(entities)
                .buildSessionFactory(new ReactiveServiceRegistryBuilder()
                        .addService(VertxInstance.class, (VertxInstance) () -> vertx)
                        .addService(ReactiveConnectionPool.class, new SharedPool(pool))
                        .applySetting("hibernate.jdbc.batch_size", 10)
                        .build())
                .unwrap(Mutiny.SessionFactory.class);
    }

    @Override
    protected Pool getPool() {
        return pool;
    }

    @Override
    protected SqlStatementLogger getSqlStatementLogger() {
        return new SqlStatementLogger();
    }

    @Override
    public SqlExceptionHelper getSqlExceptionHelper() {
        return new SqlExceptionHelper(false);
    }

    @Override
    public CompletionStage<Void> getCloseFuture() {
        return CompletableFuture.completedFuture(null);
    }
}
