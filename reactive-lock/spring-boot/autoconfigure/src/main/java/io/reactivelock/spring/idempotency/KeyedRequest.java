package io.reactivelock.spring.idempotency;

import io.r2dbc.spi.Connection;
import io.reactivelock.Lease;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.idempotency.internal.Attempt;
import io.reactivelock.idempotency.internal.Problem;
import io.reactivelock.idempotency.internal.Response;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilterChain;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** One request with a key, from the start of its transaction to its response. */
final class KeyedRequest {
    private final KeyedRequests.Setup setup;
    private final Supplier<Attempt> attempts;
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

    /** Null until the handler has answered. */
    private volatile @Nullable Response answer;

    /** Whether the answer has a status and a size that are stored. */
    private volatile boolean isStorable;

    KeyedRequest(
            KeyedRequests.Setup setup,
            Supplier<Attempt> attempts,
            ServerWebExchange exchange,
            BufferedBody body,
            WebFilterChain chain) {
        this.setup = setup;
        this.attempts = attempts;
        this.attempt = attempts.get();
        this.original = exchange.getResponse();
        this.held = new HeldResponse(original, setup.options());
        this.earlierHeaders = HeldResponse.headers(held);
        this.exchange = new BufferedExchange(exchange, body, held, setup.codecs());
        this.chain = chain;
    }

    /** Emits the response after the end of the transaction, or the error of the handler. */
    Mono<Response> run() {
        // Stopped work cancels Once, which then interrupts a running statement. After an error, Once would wait for it.
        return Mono.firstWithSignal(stopped.asMono(), setup.once().remember(attempt.operation(), this::work))
                .singleOptional()
                .onErrorResume(failure -> finish(failure).then(Mono.error(failure)))
                .delayUntil(result -> finish(null))
                .map(result -> attempt.committed(result.orElse(null)))
                .onErrorResume(failure -> {
                    Response rejection = answer;
                    return rejection != null
                                    && (rejection.status() >= 400 || held.followsException())
                                    && isStorable
                                    && isOfWork(failure)
                            ? storeAlone(rejection)
                            : failed(attempt, failure);
                });
    }

    /** Tells whether the work could not commit: it is rollback-only, or the database has aborted it. */
    private static boolean isOfWork(Throwable failure) {
        return !(failure instanceof Problem || (failure instanceof FencingGuardException known && known.isTransient()));
    }

    /**
     * Stores an error response after the rollback of its work. If a retry has taken the key in between, its response
     * counts. A savepoint would keep the key, but PostgreSQL's guard rejects a check inside one.
     */
    private Mono<Response> storeAlone(Response rejection) {
        Attempt second = attempts.get();
        return setup.once()
                .remember(second.operation(), connection -> {
                    second.begin(earlierHeaders);
                    return Mono.just(second.answer(rejection));
                })
                .singleOptional()
                .map(result -> second.committed(result.orElse(null)))
                .onErrorResume(failure -> failed(second, failure));
    }

    private static Mono<Response> failed(Attempt attempt, Throwable failure) {
        return attempt.failed(failure).map(Mono::just).orElseGet(() -> Mono.error(failure));
    }

    /** Gives the handler's cookies to its own response only: a replay or a problem has none. */
    void copyCookies(Response response) {
        if (response.equals(answer)) {
            original.getCookies().addAll(held.getCookies());
        }
    }

    private Mono<String> work(Connection connection) {
        RequestTransaction opened = new RequestTransaction(setup.pool(), connection);
        transaction = opened;
        Mono<String> result = Mono.deferContextual(context -> {
                    attempt.begin(earlierHeaders);
                    R2dbcFencingGuard guard = setup.transactionGuard();
                    return guard == null || Lease.current(context).isEmpty() ? Mono.empty() : opened.check(guard);
                })
                .then(Mono.defer(() -> chain.filter(exchange)))
                .then(held.complete())
                .flatMap(response -> {
                    answer = response;
                    String stored = attempt.answer(response);
                    isStorable = true;
                    return held.followsException()
                            ? Mono.error(new IllegalStateException("the handler has thrown an exception"))
                            : opened.prepare().thenReturn(stored);
                });
        Mono<RuntimeException> reason = stop.asMono()
                .timeout(setup.options().timeLimit(), Mono.fromSupplier(() -> Problem.timeLimit(setup.options())))
                .doOnNext(stop::tryEmitValue);
        // Stopped work never ends, so Once cannot commit it.
        return opened.run(result)
                .timeout(reason, stop.asMono().doOnNext(stopped::tryEmitError).then(Mono.never()));
    }

    /** Stops the handler and rolls back, unless the handler has already finished. */
    void stop() {
        stop.tryEmitValue(new CancellationException("the lock around the request has ended"));
    }

    private Mono<Void> finish(@Nullable Throwable failure) {
        RequestTransaction ended = transaction;
        return ended == null ? Mono.empty() : ended.complete(failure).then(exchange.cleanupMultipart());
    }
}
