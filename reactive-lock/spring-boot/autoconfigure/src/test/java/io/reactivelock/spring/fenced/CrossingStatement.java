package io.reactivelock.spring.fenced;

import static io.reactivelock.Waiting.PATIENCE;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.springframework.r2dbc.core.DatabaseClient;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** A statement that the driver's thread sends just after another thread has cancelled the work, as a loss does. */
public final class CrossingStatement {
    private CrossingStatement() {}

    /** Starts the work, and cancels it when the statement has its connection and is about to leave. */
    public static void cancel(DatabaseClient client, String sql, Function<Mono<Void>, Mono<?>> work) {
        CompletableFuture<Void> leaving = new CompletableFuture<>();
        CompletableFuture<Void> cancelled = new CompletableFuture<>();
        Mono<Void> crossing = client.sql(sql)
                .filter((statement, next) -> {
                    leaving.complete(null);
                    await(cancelled);
                    return next.execute(statement);
                })
                .then();
        Disposable running = work.apply(crossing)
                .subscribeOn(Schedulers.boundedElastic())
                .subscribe(null, leaving::completeExceptionally);
        await(leaving);
        running.dispose();
        cancelled.complete(null);
    }

    private static void await(CompletableFuture<Void> event) {
        event.orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS).join();
    }
}
