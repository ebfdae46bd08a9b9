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
 * The buffered body of an idempotent request. An earlier filter, such as Spring Security's CSRF filter, may already
 * have consumed the body as form or multipart data. The request's fingerprint then uses the parsed content.
 *
 * @param identity supplies the bytes for the fingerprint
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
record BufferedBody(byte[] bytes, MediaType type, Supplier<byte[]> identity) {
    private static final byte[] NONE = {};

    /** The maximum length according to RFC 2046. It also limits the cost of searching for the boundary. */
    private static final int MAX_BOUNDARY_LENGTH = 70;

    /** Multipart content is emitted in small buffers, because Spring's parser recurses for each part in a buffer. */
    private static final int SLICE_SIZE = 2048;

    /** Reads the body within the limits of size, time and memory, or fails with a {@link Problem}. */
    static Mono<BufferedBody> read(ServerWebExchange exchange, IdempotencyOptions options, Intake.Ticket ticket) {
        HttpHeaders headers = exchange.getRequest().getHeaders();
        int limit = options.maxRequestBody();
        int expected = (int) Math.min(limit, Math.max(0, headers.getContentLength()));
        MediaType type = contentType(headers);
        boolean isForm = type.getType().equals("multipart") || MediaType.APPLICATION_FORM_URLENCODED.includes(type);
        return BoundedBodyReader.read(exchange.getRequest().getBody(), expected, limit, ticket::resize)
                .onErrorReturn(e -> isForm && e instanceof IllegalStateException, NONE) // already consumed
                .flatMap(bytes -> bytes.length == 0 && isForm
                        ? BoundedBodyReader.read(serialiseParsedContent(exchange), 0, limit, ticket::resize)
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
        int slice = type.getType().equals("multipart") ? SLICE_SIZE : Math.max(1, bytes.length);
        return Flux.range(0, Math.ceilDiv(bytes.length, slice))
                .map(i -> ByteBuffer.wrap(bytes, cut(i * slice), cut((i + 1) * slice) - cut(i * slice)))
                .map(DefaultDataBufferFactory.sharedInstance::wrap);
    }

    /** Moves a cut out of a line break, because Spring 7.1 fails if one after a boundary spans two buffers. */
    private int cut(int index) {
        if (index >= bytes.length) {
            return bytes.length;
        }
        return index > 0 && bytes[index - 1] == '\r' ? index - 1 : index;
    }

    private static MediaType contentType(HttpHeaders headers) {
        try {
            MediaType type = headers.getContentType();
            return type == null ? MediaType.APPLICATION_OCTET_STREAM : type;
        } catch (InvalidMediaTypeException e) { // the handler reports it
            return MediaType.APPLICATION_OCTET_STREAM;
        }
    }

    /**
     * Removes the multipart boundary, because clients choose a new one for each retry. Each part gets a length prefix
     * instead, so that different bodies keep different fingerprints.
     */
    private static byte[] withoutBoundary(byte[] bytes, MediaType type) {
        String boundary = String.valueOf(type.getParameters().getOrDefault("boundary", ""))
                .replace("\"", "");
        if (!type.getType().equals("multipart") || boundary.isEmpty() || boundary.length() > MAX_BOUNDARY_LENGTH) {
            return bytes;
        }
        StringBuilder parts = new StringBuilder();
        Pattern.compile("\r\n--" + boundary, Pattern.LITERAL)
                .splitAsStream("\r\n" + new String(bytes, ISO_8859_1))
                .forEach(part -> parts.append(lengthPrefixed(part)));
        return parts.toString().getBytes(ISO_8859_1);
    }

    /**
     * Serialises the cached form or multipart data. Parse errors are ignored here, because they are cached too, and the
     * handler reports them.
     */
    private static Flux<DataBuffer> serialiseParsedContent(ServerWebExchange exchange) {
        Flux<DataBuffer> fields = exchange.getFormData()
                .onErrorComplete()
                .flatMapIterable(Map::entrySet)
                .concatMap(field -> Flux.range(0, field.getValue().size())
                        .map(i -> text(lengthPrefixed(field.getKey())
                                + lengthPrefixed("" + field.getValue().get(i)))));
        Flux<DataBuffer> parts = exchange.getMultipartData()
                .onErrorComplete()
                .flatMapIterable(Map::values)
                .concatMapIterable(sameName -> sameName)
                .concatMap(BufferedBody::serialise);
        return fields.concatWith(parts);
    }

    /** Serialises a part. The trailing lengths make the encoding unambiguous. */
    private static Flux<DataBuffer> serialise(Part part) {
        long[] length = {0};
        String headers = part.headers().toString();
        return part.content()
                .doOnNext(buffer -> length[0] += buffer.readableByteCount())
                .concatWith(Mono.fromSupplier(() -> text(headers + ":" + headers.length() + ":" + length[0])));
    }

    private static String lengthPrefixed(String text) {
        return text.length() + ":" + text;
    }

    private static DataBuffer text(String text) {
        return DefaultDataBufferFactory.sharedInstance.wrap(text.getBytes(UTF_8));
    }
}
