package io.reactivelock.idempotency.internal;

import io.reactivelock.fencing.FencingGuardObserver.RequestOutcome;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** A complete HTTP response. The body is not copied, so nobody may change it. */
public final class Response {
    private final int status;
    private final List<Map.Entry<String, String>> headers;
    private final Set<String> removed;
    private final byte[] body;
    private final RequestOutcome outcome;

    /** @param headers one entry for each value, in order */
    public Response(int status, List<? extends Map.Entry<String, String>> headers, byte[] body) {
        this(status, headers, Set.of(), body, RequestOutcome.FIRST_RUN);
    }

    Response(
            int status,
            List<? extends Map.Entry<String, String>> headers,
            Set<String> removed,
            byte[] body,
            RequestOutcome outcome) {
        this.status = status;
        this.headers = Headers.copy(headers);
        this.removed = removed;
        this.body = body;
        this.outcome = outcome;
    }

    public int status() {
        return status;
    }

    /** Returns one entry for each value. The values of a name replace those that earlier filters have set. */
    public List<Map.Entry<String, String>> headers() {
        return headers;
    }

    /** Returns the names of the earlier filters' headers that the handler has removed. */
    public Set<String> removed() {
        return removed;
    }

    RequestOutcome outcome() {
        return outcome;
    }

    Response withHeaders(List<Map.Entry<String, String>> others, Set<String> removedNames) {
        return new Response(status, others, removedNames, body, outcome);
    }

    public byte[] body() {
        return body;
    }
}
