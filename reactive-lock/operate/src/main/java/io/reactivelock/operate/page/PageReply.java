package io.reactivelock.operate.page;

import java.util.HashMap;
import java.util.Map;
import reactor.core.publisher.Flux;

/**
 * The HTTP reply of a {@link LockPage}. A host writes the status, the headers, the body, and then the stream, all in
 * UTF-8. Immutable and thread-safe.
 */
public final class PageReply {
    static final String EVENT_STREAM = "text/event-stream";
    private static final String HTML = "text/html;charset=UTF-8";
    private static final int METHOD_NOT_ALLOWED = 405;

    private final int status;
    private final String contentType;
    private final String body;
    private final Flux<String> stream;

    private PageReply(int status, String contentType, String body, Flux<String> stream) {
        this.status = status;
        this.contentType = contentType;
        this.body = body;
        this.stream = stream;
    }

    static PageReply document(String html) {
        return new PageReply(200, HTML, html, Flux.empty());
    }

    static PageReply events(Flux<String> updates) {
        return new PageReply(200, EVENT_STREAM, "", updates.map(json -> "data:" + json + "\n\n"));
    }

    static PageReply json(int status, PageJson json) {
        return new PageReply(status, "application/json", json.toString(), Flux.empty());
    }

    static PageReply error(int status, String message) {
        return json(status, new PageJson().put("error", message));
    }

    /** {@return the HTTP status} */
    public int status() {
        return status;
    }

    /** {@return the media type, which {@link #headers()} also contains} */
    public String contentType() {
        return contentType;
    }

    /** {@return the headers: the media type, and the rules against caching, framing and foreign scripts} */
    public Map<String, String> headers() {
        Map<String, String> headers = new HashMap<>();
        headers.put("Content-Type", contentType);
        headers.put("Cache-Control", "no-store");
        headers.put("X-Content-Type-Options", "nosniff");
        if (contentType.equals(HTML)) {
            headers.put("Content-Security-Policy", Document.POLICY + "; frame-ancestors 'none'");
            headers.put("X-Frame-Options", "DENY");
        }
        if (isStream()) {
            headers.put("X-Accel-Buffering", "no"); // nginx would hold the events back
        }
        if (status == METHOD_NOT_ALLOWED) {
            headers.put("Allow", "GET, POST");
        }
        return Map.copyOf(headers);
    }

    /** {@return the whole body, or the empty string for a stream} */
    public String body() {
        return body;
    }

    /** {@return whether the reply is a stream of server-sent events} */
    public boolean isStream() {
        return contentType.equals(EVENT_STREAM);
    }

    /**
     * {@return the framed events, or no element if the reply is no stream} Flush after each element, and cancel when
     * the connection closes. The stream completes after five minutes, and a slow subscriber skips events.
     */
    public Flux<String> stream() {
        return stream;
    }
}
