package io.reactivelock.fencing.mysql;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.sql.internal.drivers.PooledConnections;
import io.reactivelock.testservers.MySqlExtension;
import java.lang.reflect.Field;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The request queue of r2dbc-mysql loses a request if two threads are inside its {@code offer} at once. */
@Tag("full")
class RequestQueueTest {
    @RegisterExtension
    static final MySqlExtension SERVER = new MySqlExtension();

    @Test
    void letsOneThreadAtATimeIntoTheQueueOfAConnectionThatTheGuardHasUsed() throws ReflectiveOperationException {
        ConnectionFactory driver =
                ConnectionFactories.get(SERVER.server().newDatabase().r2dbcMysqlUrl());
        ConnectionPool pool = new ConnectionPool(ConnectionPoolConfiguration.builder(driver)
                .initialSize(0)
                .maxSize(1)
                .build());
        try {
            Connection borrowed = pool.create().block(PATIENCE);
            Connection connection = PooledConnections.unwrap(borrowed);
            PausingQueue queue = new PausingQueue();
            Object requests = read(read(connection, "client"), "requestQueue");
            field(requests, "queue").set(requests, queue);
            Mono.from(borrowed.close()).block(PATIENCE);
            R2dbcFencingGuard.create(pool).createSchema().block(PATIENCE);

            List<CompletableFuture<String>> replies = List.of(new CompletableFuture<>(), new CompletableFuture<>());
            queue.isPausing = true;
            start(connection, "first", replies.get(0));
            Mono.fromFuture(queue.paused).block(PATIENCE);
            Thread second = start(connection, "second", replies.get(1));
            waitUntil(() -> queue.inside.get() > 1 || second.getState() == Thread.State.BLOCKED);
            int inside = queue.inside.get();
            queue.resumed.complete(true);

            assertThat(inside).isEqualTo(1);
            assertThat(Flux.fromIterable(replies)
                            .concatMap(Mono::fromFuture)
                            .collectList()
                            .block(PATIENCE))
                    .containsExactly("first", "second");
        } finally {
            pool.disposeLater().block(PATIENCE);
        }
    }

    private static Thread start(Connection connection, String text, CompletableFuture<String> reply) {
        Thread thread = new Thread(() -> Flux.from(
                        connection.createStatement("SELECT '" + text + "'").execute())
                .concatMap(result -> result.map(row -> row.get(0, String.class)))
                .single()
                .subscribe(reply::complete, reply::completeExceptionally));
        thread.start();
        return thread;
    }

    private static Object read(Object owner, String name) throws ReflectiveOperationException {
        return field(owner, name).get(owner);
    }

    private static Field field(Object owner, String name) throws NoSuchFieldException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }

    /** Holds each thread inside {@code offer}, as the operating system can. */
    @SuppressWarnings("serial") // the queue is never serialized
    private static final class PausingQueue extends ConcurrentLinkedQueue<Object> {
        final AtomicInteger inside = new AtomicInteger();
        final CompletableFuture<Boolean> paused = new CompletableFuture<>();
        final CompletableFuture<Boolean> resumed = new CompletableFuture<>();
        volatile boolean isPausing;

        @Override
        public boolean offer(Object request) {
            if (isPausing && !resumed.isDone()) {
                inside.incrementAndGet();
                paused.complete(true);
                Mono.fromFuture(resumed).block(PATIENCE);
            }
            return super.offer(request);
        }
    }
}
