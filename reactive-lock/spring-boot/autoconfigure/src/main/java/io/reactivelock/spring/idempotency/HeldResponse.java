package io.reactivelock.spring.idempotency;

import io.reactivelock.idempotency.IdempotencyOptions;
import io.reactivelock.idempotency.internal.Problem;
import io.reactivelock.idempotency.internal.Response;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.core.io.buffer.DefaultDataBufferFactory;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMessage;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.server.reactive.AbstractServerHttpResponse;
import org.springframework.http.server.reactive.ServerHttpResponse;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The handler's response, held in memory until the commit. It offers no zero-copy transfer, so Spring reads a file
 * like any other body.
 */
final class HeldResponse extends AbstractServerHttpResponse {
    private final IdempotencyOptions options;
    private final WatchedHeaders headers;

    /** The body, or the error of writing it. The error is kept, because an exception handler could swallow it. */
    private volatile Mono<byte[]> body = Mono.just(new byte[0]);

    /** Starts with the status and the headers that earlier filters have set. */
    HeldResponse(ServerHttpResponse original, IdempotencyOptions options) {
        this(new WatchedHeaders(), options);
        setStatusCode(original.getStatusCode());
        headers(original).forEach(header -> getHeaders().add(header.getKey(), header.getValue()));
    }

    private HeldResponse(WatchedHeaders headers, IdempotencyOptions options) {
        super(DefaultDataBufferFactory.sharedInstance, headers);
        this.headers = headers;
        this.options = options;
    }

    /**
     * Headers that detect an exception in the handler: Spring clears the content headers before it looks for an
     * {@code @ExceptionHandler}. A filter has no other signal that works for all kinds of handlers, because an
     * exception handler need not return a result.
     */
    @SuppressWarnings("serial") // never serialised
    private static final class WatchedHeaders extends HttpHeaders {
        private volatile boolean wereCleared;

        @Override
        public void clearContentHeaders() {
            wereCleared = true;
            super.clearContentHeaders();
        }
    }

    /** Returns whether the handler threw an exception before this response was produced. */
    boolean followsException() {
        return headers.wereCleared;
    }

    static List<Map.Entry<String, String>> headers(HttpMessage message) {
        List<Map.Entry<String, String>> all = new ArrayList<>();
        message.getHeaders().forEach((name, values) -> values.forEach(value -> all.add(Map.entry(name, value))));
        return all;
    }

    /** Runs the remaining {@code beforeCommit} actions and emits the response. Fails if its body is incomplete. */
    Mono<Response> complete() {
        return Mono.defer(this::setComplete).then(Mono.defer(() -> body)).map(bytes -> {
            HttpStatusCode status = getStatusCode();
            return new Response(status == null ? 200 : status.value(), headers(this), bytes);
        });
    }

    /** Runs the {@code beforeCommit} actions of a handler that has failed, and emits its headers. */
    Mono<Response> abandon() {
        return Mono.defer(this::setComplete)
                .onErrorComplete() // the handler's error takes precedence
                .then(Mono.fromSupplier(() -> new Response(500, headers(this), new byte[0])));
    }

    /** Signals no error for a body above the limit, because Spring would release its buffer a second time. */
    @Override
    protected Mono<Void> writeWithInternal(Publisher<? extends DataBuffer> content) {
        body = Mono.error(() -> new IllegalStateException("the handler ended before the end of its response"));
        return BoundedBodyReader.read(content, options.maxResponseBody())
                .doOnSuccess(this::hold)
                .doOnError(failure -> body = Mono.error(failure))
                .then();
    }

    private void hold(byte @Nullable [] bytes) {
        body = bytes == null ? Mono.error(Problem.responseTooLarge(options)) : Mono.just(bytes);
    }

    @Override
    protected Mono<Void> writeAndFlushWithInternal(Publisher<? extends Publisher<? extends DataBuffer>> content) {
        return writeWithInternal(Flux.from(content).concatMap(chunk -> chunk));
    }

    @Override
    @SuppressWarnings("TypeParameterUnusedInFormals") // Spring's signature
    public <T> T getNativeResponse() {
        throw new IllegalStateException(
                "an idempotent request has no native response, because nothing may be sent before the commit");
    }

    // The filter copies the status, headers and cookies to the server's response after the commit.

    @Override
    protected void applyStatusCode() {}

    @Override
    protected void applyHeaders() {}

    @Override
    protected void applyCookies() {}
}
