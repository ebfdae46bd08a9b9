package io.reactivelock.spring.idempotency;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.R2dbcDataIntegrityViolationException;
import io.reactivelock.Lease;
import io.reactivelock.fencing.internal.once.RestartableTransaction;
import io.reactivelock.idempotency.internal.Attempt;
import io.reactivelock.idempotency.internal.Intake;
import io.reactivelock.idempotency.internal.Problem;
import io.reactivelock.idempotency.internal.Response;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import org.jspecify.annotations.Nullable;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilterChain;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;

/** Runs one request with an idempotency key, from the start of its transaction to its response. */
final class IdempotentExchange {
    private final IdempotentRequestProcessor.Setup setup;
    private final Attempt attempt;
    private final ServerHttpResponse original;
    private final HeldResponse held;
    private final List<Map.Entry<String, String>> earlierHeaders;
    private final ServerWebExchange exchange;
    private final WebFilterChain chain;
    private final Sinks.One<RuntimeException> stop = Sinks.one();
    private final Sinks.Empty<String> stopped = Sinks.empty();

    /** Null unless this request is the first with its key. */
    private volatile @Nullable RequestTransaction transaction;

    private volatile boolean hasAnswered;

    IdempotentExchange(
            IdempotentRequestProcessor.Setup setup,
            Attempt attempt,
            ServerWebExchange exchange,
            BufferedBody body,
            WebFilterChain chain) {
        this.setup = setup;
        this.attempt = attempt;
        this.original = exchange.getResponse();
        this.held = new HeldResponse(original, setup.options());
        this.earlierHeaders = HeldResponse.headers(held);
        this.exchange = new BufferedExchange(exchange, body, held, setup.codecs());
        this.chain = chain;
    }

    /** Emits the response once the transaction has completed, or fails with the handler's error. */
    Mono<Response> run(Intake.Ticket ticket) {
        // Stopping the handler cancels the guard's call, which interrupts any running statement.
        Mono<String> stored = Mono.firstWithSignal(
                        stopped.asMono(),
                        RequestTransaction.advanceLease(setup.guard())
                                .then(setup.once().serve(attempt.operation(), this::work)))
                .singleOptional()
                .onErrorResume(failure -> finish(failure).then(Mono.error(failure)))
                .delayUntil(result -> finish(null))
                .flatMap(Mono::justOrEmpty)
                .onErrorMap(
                        failure -> hasAnswered && failure instanceof R2dbcDataIntegrityViolationException,
                        failure -> Problem.rolledBack("A deferred constraint has failed at the commit.", failure));
        return Mono.deferContextual(context -> setup.intake()
                        .serve(attempt, ticket, stored, Schedulers.parallel()::schedule)
                        // Cancellation means that an earlier filter's lock was released or lost. (R8)
                        .doOnCancel(() -> Lease.current(context).ifPresent(lease -> stop(lockEnded()))))
                .doOnNext(response -> {
                    if (attempt.hasCommitted()) {
                        original.getCookies().addAll(held.getCookies());
                    }
                })
                .onErrorResume(failure -> passHeaders().then(Mono.error(failure)));
    }

    private static RuntimeException lockEnded() {
        return new CancellationException("the lock around the request has ended");
    }

    /** Copies the headers that the handler set before it failed to the real response, for the error handlers. */
    private Mono<Void> passHeaders() {
        return hasAnswered || original.isCommitted()
                ? Mono.empty()
                : held.abandon()
                        .map(response -> Attempt.afterRollback(earlierHeaders, response))
                        .doOnNext(response -> {
                            IdempotentRequestProcessor.setHeaders(original, response);
                            original.getHeaders().clearContentHeaders();
                        })
                        .then();
    }

    private Mono<String> work(Connection connection, RestartableTransaction restartable) {
        RequestTransaction opened = new RequestTransaction(
                setup, exchange.getRequest().getPath().value(), connection, restartable, this::stop);
        transaction = opened;
        Mono<String> result = Mono.fromRunnable(() -> attempt.begin(earlierHeaders))
                .then(opened.checkLease())
                .then(Mono.defer(() -> chain.filter(exchange)))
                .then(held.complete())
                .flatMap(response -> {
                    hasAnswered = true;
                    String stored = attempt.answer(response, held.followsException());
                    return opened.prepare().thenReturn(stored);
                });
        Mono<RuntimeException> reason = stop.asMono()
                .timeout(setup.options().timeLimit(), Mono.fromSupplier(() -> Problem.timeLimit(setup.options())))
                .doOnNext(stop::tryEmitValue);
        // A stopped handler's result never completes, so its transaction cannot commit.
        return opened.run(result)
                .timeout(reason, stop.asMono().doOnNext(stopped::tryEmitError).then(Mono.never()));
    }

    /** Stops the handler and rolls back, unless the handler has already finished. */
    private void stop(RuntimeException reason) {
        stop.tryEmitValue(reason);
    }

    private Mono<Void> finish(@Nullable Throwable failure) {
        RequestTransaction ended = transaction;
        return ended == null ? Mono.empty() : ended.complete(failure).then(exchange.cleanupMultipart());
    }
}
