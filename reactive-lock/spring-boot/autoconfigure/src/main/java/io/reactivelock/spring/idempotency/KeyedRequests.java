package io.reactivelock.spring.idempotency;

import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.Lease;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.fencing.r2dbc.tools.Once;
import io.reactivelock.idempotency.IdempotencyOptions;
import io.reactivelock.idempotency.internal.Attempt;
import io.reactivelock.idempotency.internal.Keys;
import io.reactivelock.idempotency.internal.Problem;
import io.reactivelock.idempotency.internal.Response;
import io.reactivelock.idempotency.internal.Storage;
import java.net.URI;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;
import org.springframework.http.HttpHeaders;
import org.springframework.http.codec.ServerCodecConfigurer;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilterChain;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/** The handling of selected requests, and the deletion of their keys. Loaded only if the application selects any. */
final class KeyedRequests {
    private static final Logger LOG = Loggers.getLogger(KeyedRequests.class);

    private final Setup setup;
    private final IdempotencyOptions options;
    private final IdempotencyCaller caller;

    /** @param transactionGuard the guard if {@code reactive-lock.fencing.transactions} is on, otherwise null */
    record Setup(
            IdempotencyOptions options,
            ConnectionFactory pool,
            Once once,
            ServerCodecConfigurer codecs,
            @Nullable R2dbcFencingGuard transactionGuard) {}

    KeyedRequests(ApplicationContext beans, IdempotencyProperties properties) {
        this.options = PropertyOptions.of(properties);
        // With the guard's bean, startup rejects another database and verifies the schema.
        R2dbcFencingGuard guard = beans.getBean(R2dbcFencingGuard.class);
        boolean checks = beans.getEnvironment()
                .getProperty("reactive-lock.fencing.transactions", "")
                .equalsIgnoreCase("true");
        ConnectionFactory pool = beans.getBean(ConnectionFactory.class);
        Once once = Once.create(pool, options.consumer(), Storage.guardOptions(options))
                .maxWait(options.maxWait())
                .maxResult(Storage.maxResult(options));
        this.setup = new Setup(options, pool, once, beans.getBean(ServerCodecConfigurer.class), checks ? guard : null);
        this.caller = beans.getBeanProvider(IdempotencyCaller.class).getIfAvailable(PrincipalCaller::new);
    }

    Mono<Void> handle(ServerWebExchange exchange, WebFilterChain chain) {
        Optional<String> key;
        try {
            key = Keys.parse(options, exchange.getRequest().getHeaders().getOrEmpty(Keys.HEADER));
        } catch (Problem problem) {
            return send(exchange.getResponse(), problem.response());
        }
        if (key.isEmpty()) {
            return chain.filter(exchange);
        }
        return BufferedBody.read(exchange, options.maxRequestBody())
                .flatMap(body -> attempts(exchange, key.get(), body)
                        .map(attempts -> new KeyedRequest(setup, attempts, exchange, body, chain)))
                .flatMap(request -> uncancelled(request, exchange).doOnNext(request::copyCookies))
                .switchIfEmpty(
                        Mono.fromSupplier(() -> Problem.requestTooLarge(options).response()))
                .onErrorResume(Problem.class, problem -> Mono.just(problem.response()))
                .flatMap(response -> send(exchange.getResponse(), response))
                .onErrorStop(); // G11
    }

    private Mono<Supplier<Attempt>> attempts(ServerWebExchange exchange, String key, BufferedBody body) {
        ServerHttpRequest request = exchange.getRequest();
        URI uri = request.getURI();
        String target = uri.getRawPath() + (uri.getRawQuery() == null ? "" : "?" + uri.getRawQuery());
        String method = request.getMethod().name();
        return caller.of(exchange)
                .singleOptional()
                .map(name -> () -> new Attempt(options, name.orElse(null), key, method, target, body.identity()));
    }

    /**
     * The work continues after the client has disconnected, so that its retry finds the response. (R8) Under the lock
     * of an earlier filter, it stops instead, because a cancel also means that this lock is released or lost.
     */
    private static Mono<Response> uncancelled(KeyedRequest request, ServerWebExchange exchange) {
        return Mono.create(sink -> {
            AtomicBoolean isGone = new AtomicBoolean();
            sink.onCancel(() -> {
                isGone.set(true);
                Lease.current(sink.contextView()).ifPresent(lease -> request.stop());
            });
            request.run().contextWrite(sink.contextView()).subscribe(sink::success, failure -> {
                if (isGone.get()) {
                    LOG.warn(exchange.getLogPrefix() + "Idempotent request failed without a client", failure);
                } else {
                    sink.error(failure);
                }
            });
        });
    }

    private static Mono<Void> send(ServerHttpResponse target, Response response) {
        target.setRawStatusCode(response.status());
        HttpHeaders headers = target.getHeaders();
        response.headers().forEach(header -> headers.remove(header.getKey()));
        response.headers().forEach(header -> headers.add(header.getKey(), header.getValue()));
        headers.remove(HttpHeaders.TRANSFER_ENCODING);
        byte[] body = response.body();
        if (body.length == 0) {
            headers.remove(HttpHeaders.CONTENT_LENGTH);
            return target.setComplete();
        }
        headers.setContentLength(body.length);
        return target.writeWith(Mono.fromSupplier(() -> target.bufferFactory().wrap(body)));
    }

    /** Deletes expired keys periodically, until it is cancelled. */
    Flux<Long> sweep() {
        Mono<Long> deletion = Mono.defer(() -> setup.once().forgetOwn(options.expiry()))
                .doOnError(e -> LOG.warn("Could not delete expired idempotency keys; the next sweep tries again: " + e))
                .onErrorComplete();
        return Flux.interval(options.sweepInterval()).onBackpressureDrop().concatMap(tick -> deletion);
    }
}
