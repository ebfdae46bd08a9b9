package io.reactivelock.idempotency.internal;

import io.reactivelock.fencing.FencingGuardObserver.RequestOutcome;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A complete HTTP response.
 *
 * @param headers one entry for each value, in order. The values of a name replace those that earlier filters have set
 * @param removed the names of the earlier filters' headers that the handler has removed
 * @param body is not copied, so nobody may change it
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record Response(
        int status, List<Map.Entry<String, String>> headers, Set<String> removed, byte[] body, RequestOutcome outcome) {
    public Response {
        headers = Headers.copy(headers);
    }

    public Response(int status, List<Map.Entry<String, String>> headers, byte[] body) {
        this(status, headers, Set.of(), body, RequestOutcome.FIRST_RUN);
    }

    Response withHeaders(List<Map.Entry<String, String>> others, Set<String> removedNames) {
        return new Response(status, others, removedNames, body, outcome);
    }
}
