package io.reactivelock.operate.page;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** An HTTP request to the address of a {@link LockPage}. Immutable, and as thread-safe as its function for headers. */
public final class PageRequest {
    /** The size of the largest body that the page sends. A host answers a larger one with status 413. */
    public static final int MAX_BODY_BYTES = 8192;

    private final String method;
    private final String query;
    private final Function<String, @Nullable String> headers;
    private final String body;

    /**
     * Creates a request.
     *
     * @param method the method, such as {@code GET}
     * @param query the text after the question mark, still encoded, or null
     * @param headers returns the value of a header, or null; it ignores the case of the name
     * @param body the body, or the empty string
     */
    public PageRequest(String method, @Nullable String query, Function<String, @Nullable String> headers, String body) {
        this.method = Objects.requireNonNull(method, "method");
        this.query = Objects.requireNonNullElse(query, "");
        this.headers = Objects.requireNonNull(headers, "headers");
        this.body = Objects.requireNonNull(body, "body");
    }

    String method() {
        return method;
    }

    String body() {
        return body;
    }

    Map<String, String> parameters() {
        Map<String, String> parameters = new HashMap<>();
        for (String pair : query.split("&", -1)) {
            int equals = pair.indexOf('=');
            if (equals > 0) {
                parameters.put(pair.substring(0, equals), decode(pair.substring(equals + 1)));
            }
        }
        return parameters;
    }

    /** A form of another site cannot send this type, and a script of another site needs the server's consent. */
    boolean isJson() {
        return header("Content-Type").split(";", -1)[0].strip().equals("application/json");
    }

    /** Prefers the browser's own verdict, because a proxy can rewrite the Host header. */
    boolean isCrossSite() {
        String site = header("Sec-Fetch-Site");
        if (!site.isEmpty()) {
            return !site.equals("same-origin");
        }
        String origin = header("Origin");
        return !origin.isEmpty()
                && !origin.endsWith("://" + header("Host"))
                && !origin.endsWith("://" + header("X-Forwarded-Host"));
    }

    private String header(String name) {
        return Objects.requireNonNullElse(headers.apply(name), "").toLowerCase(Locale.ROOT);
    }

    private static String decode(String text) {
        return URLDecoder.decode(text, StandardCharsets.UTF_8);
    }
}
