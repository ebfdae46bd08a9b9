package io.reactivelock.inbox;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.fencing.r2dbc.tools.Once;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.Function;
import reactor.core.publisher.Mono;

/** The page's inbox, and two controls that retry without {@code Once}. */
enum Protection {
    ONCE,
    TRANSACTION,
    AUTO_COMMIT;

    BiPredicate<String, byte[]> around(ConnectionFactory database, BiFunction<Connection, byte[], Mono<Void>> work) {
        return switch (this) {
            case ONCE -> new Inbox(Once.create(database, "deposits"), work)::handle;
            case TRANSACTION ->
                (id, body) -> retried(
                        database,
                        tx -> Mono.from(tx.beginTransaction())
                                .then(Mono.defer(() -> work.apply(tx, body)))
                                .then(Mono.defer(() -> Mono.from(tx.commitTransaction()))));
            case AUTO_COMMIT -> (id, body) -> retried(database, connection -> work.apply(connection, body));
        };
    }

    private static boolean retried(ConnectionFactory database, Function<Connection, Mono<Void>> work) {
        Mono.usingWhen(database.create(), work, Connection::close).retry(5).block(Await.LIMIT);
        return true;
    }
}
