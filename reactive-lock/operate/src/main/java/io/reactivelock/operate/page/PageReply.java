package io.reactivelock.operate.page;

import java.util.HashMap;
import java.util.Map;

/**
 * The HTTP reply of a {@link LockPage}. A host writes the status, the headers and the body, in UTF-8. Immutable and
 * thread-safe.
 */
public final class PageReply {
    private static final String HTML = "text/html;charset=UTF-8";
    private static final int METHOD_NOT_ALLOWED = 405;

    private final int status;
    private final String contentType;
    private final String body;

    private PageReply(int status, String contentType, String body) {
        this.status = status;
        this.contentType = contentType;
        this.body = body;
    }

    static PageReply document(String html) {
        return new PageReply(200, HTML, html);
    }

    static PageReply json(int status, PageJson json) {
        return new PageReply(status, "application/json", json.toString());
    }

    static PageReply error(int status, String message) {
        return json(status, new PageJson().put("error", message));
    }

    /** {@return the HTTP status} */
    public int status() {
        return status;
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
        if (status == METHOD_NOT_ALLOWED) {
            headers.put("Allow", "GET, POST");
        }
        return Map.copyOf(headers);
    }

    /** {@return the body} */
    public String body() {
        return body;
    }
}
