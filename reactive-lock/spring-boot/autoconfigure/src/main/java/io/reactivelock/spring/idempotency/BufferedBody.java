package io.reactivelock.spring.idempotency;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.reactivelock.idempotency.IdempotencyOptions;
import io.reactivelock.idempotency.internal.Intake;
import io.reactivelock.idempotency.internal.Problem;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.core.io.buffer.DefaultDataBufferFactory;
import org.springframework.http.HttpHeaders;
import org.springframework.http.InvalidMediaTypeException;
import org.springframework.http.MediaType;
import org.springframework.http.codec.multipart.Part;
import org.springframework.web.server.ServerWebExchange;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The body of an idempotent request. An earlier filter may have parsed a form or its parts, as Spring Security's CSRF
 * filter does. The bytes are then gone, and the parsed content identifies the request.
 */
final class BufferedBody {
    private static final byte[] NONE = {};

    /** The limit of RFC 2046. It also bounds the cost of the search. */
    private static final int LONGEST_BOUNDARY = 70;

    /** Spring's parser recurses for each part of one buffer, so the parts arrive in small buffers. */
    private static final int SLICE = 2048;

    private final byte[] bytes;
    private final MediaType type;
    private final Supplier<byte[]> identity;

    private BufferedBody(byte[] bytes, MediaType type, Supplier<byte[]> identity) {
        this.bytes = bytes;
        this.type = type;
        this.identity = identity;
    }

    /** Reads the body within the limits of size, time and memory, or fails with a {@link Problem}. */
    static Mono<BufferedBody> read(ServerWebExchange exchange, IdempotencyOptions options, Intake.Ticket ticket) {
        HttpHeaders headers = exchange.getRequest().getHeaders();
        int limit = options.maxRequestBody();
        int expected = (int) Math.min(limit, Math.max(0, headers.getContentLength()));
        MediaType type = contentType(headers);
        boolean isForm = type.getType().equals("multipart") || MediaType.APPLICATION_FORM_URLENCODED.includes(type);
        return LimitedBytes.read(exchange.getRequest().getBody(), expected, limit, ticket::resize)
                .onErrorReturn(e -> isForm && e instanceof IllegalStateException, NONE) // a second reader
                .flatMap(bytes -> bytes.length == 0 && isForm
                        ? LimitedBytes.read(parsed(exchange), 0, limit, ticket::resize)
                                .map(fields -> new BufferedBody(NONE, type, () -> fields))
                        : Mono.just(new BufferedBody(bytes, type, () -> withoutBoundary(bytes, type))))
                .switchIfEmpty(Mono.error(() -> Problem.requestTooLarge(options)))
                .timeout(options.timeLimit(), Mono.error(() -> Problem.slowRequest(options)));
    }

    boolean isEmpty() {
        return bytes.length == 0;
    }

    /** Emits the bytes, for each subscriber. */
    Flux<DataBuffer> content() {
        int slice = type.getType().equals("multipart") ? SLICE : Math.max(1, bytes.length);
        return Flux.range(0, (bytes.length + slice - 1) / slice)
                .map(i -> ByteBuffer.wrap(bytes, i * slice, Math.min(slice, bytes.length - i * slice)))
                .map(DefaultDataBufferFactory.sharedInstance::wrap);
    }

    /** Returns the bytes for the fingerprint. */
    byte[] identity() {
        return identity.get();
    }

    private static MediaType contentType(HttpHeaders headers) {
        try {
            MediaType type = headers.getContentType();
            return type == null ? MediaType.APPLICATION_OCTET_STREAM : type;
        } catch (InvalidMediaTypeException e) { // the handler reports it
            return MediaType.APPLICATION_OCTET_STREAM;
        }
    }

    /** Clients choose a new boundary for each retry. Lengths replace it, so that different parts stay different. */
    private static byte[] withoutBoundary(byte[] bytes, MediaType type) {
        String boundary = String.valueOf(type.getParameters().getOrDefault("boundary", ""))
                .replace("\"", "");
        if (!type.getType().equals("multipart") || boundary.isEmpty() || boundary.length() > LONGEST_BOUNDARY) {
            return bytes;
        }
        StringBuilder parts = new StringBuilder();
        Pattern.compile("\r\n--" + boundary, Pattern.LITERAL)
                .splitAsStream("\r\n" + new String(bytes, ISO_8859_1))
                .forEach(part -> parts.append(delimited(part)));
        return parts.toString().getBytes(ISO_8859_1);
    }

    /** Describes the cached form or parts. The handler gets the cached error of a malformed one, and reports it. */
    private static Flux<DataBuffer> parsed(ServerWebExchange exchange) {
        Flux<DataBuffer> fields = exchange.getFormData()
                .onErrorComplete()
                .flatMapIterable(Map::entrySet)
                .concatMap(field -> Flux.range(0, field.getValue().size())
                        .map(i -> text(delimited(field.getKey())
                                + delimited("" + field.getValue().get(i)))));
        Flux<DataBuffer> parts = exchange.getMultipartData()
                .onErrorComplete()
                .flatMapIterable(Map::values)
                .concatMapIterable(sameName -> sameName)
                .concatMap(BufferedBody::described);
        return fields.concatWith(parts);
    }

    /** Each part ends with its length, so the description has only one reading. */
    private static Flux<DataBuffer> described(Part part) {
        long[] length = {0};
        String headers = part.headers().toString();
        return part.content()
                .doOnNext(buffer -> length[0] += buffer.readableByteCount())
                .concatWith(Mono.fromSupplier(() -> text(headers + ":" + headers.length() + ":" + length[0])));
    }

    private static String delimited(String text) {
        return text.length() + ":" + text;
    }

    private static DataBuffer text(String text) {
        return wrap(text.getBytes(UTF_8));
    }

    private static DataBuffer wrap(byte[] bytes) {
        return DefaultDataBufferFactory.sharedInstance.wrap(bytes);
    }
}
