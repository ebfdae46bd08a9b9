package shop;

import io.quarkus.hibernate.reactive.panache.common.WithTransaction;
import io.reactivelock.quarkus.Locked;
import io.smallrye.mutiny.Uni;
import io.vertx.mutiny.sqlclient.Pool;
import io.vertx.mutiny.sqlclient.SqlClient;
import io.vertx.sqlclient.TransactionPropagation;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import java.util.function.Supplier;
import org.hibernate.reactive.mutiny.Mutiny;

/** The ways to write without the session of a locked method. */
@Singleton
class DirectWrites {
    enum Way {
        QUERY,
        EARLIER_QUERY,
        CONNECTION,
        TRANSACTION,
        PROPAGATED_TRANSACTION,
        CORE_POOL,
        OWN_SESSION,
        STATELESS_SESSION
    }

    @Inject
    Pool pool;

    @Inject
    io.vertx.sqlclient.Pool corePool;

    @Inject
    Mutiny.SessionFactory sessions;

    @Locked("item:{sku}")
    @WithTransaction
    Uni<Void> locked(String sku, Supplier<Uni<?>> work) {
        return work.get().replaceWithVoid();
    }

    @Locked("item:{sku}")
    @WithTransaction
    Uni<Void> sellOn(SqlClient client, String sku) {
        return client.query("UPDATE item SET sold = sold + 1 WHERE sku = '" + sku + "'")
                .execute()
                .replaceWithVoid();
    }

    /** Returns a write that sells the item once. */
    Supplier<Uni<?>> prepare(Way way, String sku) {
        String sql = "UPDATE item SET sold = sold + 1 WHERE sku = '" + sku + "'";
        Uni<?> earlier = pool.preparedQuery(sql).mapping(row -> row).execute();
        return () -> switch (way) {
            case QUERY -> pool.query(sql).execute();
            case EARLIER_QUERY -> earlier;
            case CONNECTION ->
                pool.withConnection(connection -> connection.query(sql).execute());
            case TRANSACTION ->
                pool.withTransaction(connection -> connection.query(sql).execute());
            case PROPAGATED_TRANSACTION ->
                pool.withTransaction(
                        TransactionPropagation.CONTEXT,
                        connection -> connection.query(sql).execute());
            case CORE_POOL ->
                Uni.createFrom().completionStage(corePool.query(sql).execute().toCompletionStage());
            case OWN_SESSION ->
                sessions.openSession()
                        .chain(own -> own.withTransaction(
                                        transaction -> own.find(Item.class, sku).invoke(item -> item.sold++))
                                .eventually(own::close));
            case STATELESS_SESSION ->
                sessions.withStatelessTransaction(
                        stateless -> stateless.createNativeQuery(sql).executeUpdate());
        };
    }
}
