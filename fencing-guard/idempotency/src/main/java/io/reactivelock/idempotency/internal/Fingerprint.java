package io.reactivelock.idempotency.internal;

import io.reactivelock.idempotency.CanonicalBody;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The identity of a request. (R4)
 *
 * @param exact the hash with the body's bytes, which is the only one in the responses of early releases
 * @param canonical the hash with the body's canonical form
 * @param scopes the hash for each scope that is compared
 */
record Fingerprint(String exact, String canonical, Map<Scope, String> scopes) {
    static Fingerprint of(Attempt.Request request, CanonicalBody form, Map<Scope, String> scopes) {
        byte[] body = request.body().get();
        return new Fingerprint(
                Digests.fingerprint(request.method(), request.target(), body),
                Digests.fingerprint(request.method(), request.target(), form.of(request.contentType(), body)),
                scopes);
    }

    boolean matches(Fingerprint other) {
        return exact.equals(other.exact) || canonical.equals(other.canonical);
    }

    /** Returns the scope that keeps a request from the response that is stored with this fingerprint, if any. */
    @Nullable
    Scope conflictWith(Fingerprint retry) {
        return scopes.entrySet().stream()
                .filter(scope -> !scope.getValue().equals(retry.scopes.get(scope.getKey())))
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse(null);
    }
}
