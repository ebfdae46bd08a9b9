package io.reactivelock.vertx.idempotency;

import static io.reactivelock.fencing.FencingGuardException.excerpt;

import io.reactivelock.CheckReturnValue;
import io.reactivelock.idempotency.internal.Response;
import io.reactivelock.shared.internal.Checks;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The response of an {@link IdempotentWork}, which is sent after the commit. Invalid values throw at once, because a
 * response that cannot be sent must not be committed. Immutable: every setter returns a changed copy.
 */
@CheckReturnValue
public final class IdempotentResponse {
    private static final String CONTENT_TYPE = "Content-Type";
    private static final Pattern NAME = Pattern.compile("[!#$%&'*+.^_`|~0-9A-Za-z-]+");
    private static final Pattern VALUE = Pattern.compile("(?![ \\t])[\\t\\x20-\\x7E\\xA0-\\xFF]*+(?<![ \\t])");

    /** The server frames the message, and HTTP/2 forbids all but the first. */
    private static final Set<String> OF_THE_SERVER = Set.of(
            "content-length", "transfer-encoding", "connection", "proxy-connection", "keep-alive", "upgrade", "te");

    private final Response response;

    private IdempotentResponse(Response response) {
        this.response = response;
    }

    /**
     * Creates a response without headers and body.
     *
     * @param status from 200 to 599
     * @return a new response
     */
    public static IdempotentResponse of(int status) {
        Checks.inRange("status", status, 200, 599);
        return new IdempotentResponse(new Response(status, List.of(), new byte[0]));
    }

    /**
     * Creates a response of the type {@code application/json}.
     *
     * @param status from 200 to 599
     * @param value the body, such as a {@code JsonObject}, which {@link Json} encodes
     * @return a new response
     */
    public static IdempotentResponse json(int status, Object value) {
        return of(status).header(CONTENT_TYPE, "application/json").body(Json.encodeToBuffer(value));
    }

    /**
     * Adds a header, or replaces the {@code Content-Type}. The values of a name replace those of earlier handlers,
     * except for {@code Set-Cookie}.
     *
     * @param name the name; not {@code Content-Length}, {@code Transfer-Encoding} or a header of the connection
     * @param value printable ISO-8859-1, without spaces at its ends
     * @return a changed copy
     */
    public IdempotentResponse header(String name, String value) {
        if (!NAME.matcher(name).matches() || OF_THE_SERVER.contains(name.toLowerCase(Locale.ROOT))) {
            throw new IllegalArgumentException(
                    "a header name must be a token that the server does not set itself, but was " + excerpt(name));
        }
        if (!VALUE.matcher(value).matches()) {
            throw new IllegalArgumentException(
                    "the value of " + excerpt(name) + " must be printable ISO-8859-1, without spaces at its ends");
        }
        List<Map.Entry<String, String>> headers = new ArrayList<>(response.headers());
        if (name.equalsIgnoreCase(CONTENT_TYPE)) {
            headers.removeIf(header -> header.getKey().equalsIgnoreCase(CONTENT_TYPE));
        }
        headers.add(Map.entry(name, value));
        return new IdempotentResponse(new Response(response.status(), headers, response.body()));
    }

    /**
     * Sets the body.
     *
     * @param value the bytes, which are copied
     * @return a changed copy
     */
    public IdempotentResponse body(Buffer value) {
        byte[] bytes = Objects.requireNonNull(value, "body").getBytes();
        return new IdempotentResponse(new Response(response.status(), response.headers(), bytes));
    }

    Response response() {
        return response;
    }
}
