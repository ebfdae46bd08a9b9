package io.reactivelock.spring.internal.pools;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * A replica's connection that a holder gets when it has shown the holder's tokens. Other threads ask it, so that the
 * holder's wait has a limit. Thread-safe.
 */
final class ReplicaConnection {
    /** Applications configure this logger by its released name. */
    private static final Logger LOG = Loggers.getLogger("io.reactivelock.spring.client.ReplicaConnection");

    private final Connection connection;
    private final JdbcSchemaProbe questions;
    private final Lock oneCall = new ReentrantLock();

    ReplicaConnection(Connection connection, JdbcSchemaProbe questions) {
        this.connection = connection;
        this.questions = questions;
    }

    Mono<String> shownToken(String lock) {
        return Mono.fromCallable(() -> {
                    oneCall.lock();
                    try {
                        String product = connection.getMetaData().getDatabaseProductName();
                        return questions.text(connection, ProbeResult.tokenQuery(product, lock));
                    } finally {
                        oneCall.unlock();
                    }
                })
                .subscribeOn(Schedulers.boundedElastic());
    }

    /** Returns the connection to its pool, but only after the last question, which may still wait for its reply. */
    void giveUp() {
        Schedulers.boundedElastic().schedule(() -> {
            oneCall.lock();
            try {
                connection.close();
            } catch (SQLException e) {
                LOG.debug("Could not close the connection to a replica", e);
            } finally {
                oneCall.unlock();
            }
        });
    }
}
