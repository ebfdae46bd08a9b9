package io.reactivelock.idempotency.internal;

import io.reactivelock.idempotency.CanonicalBody;
import org.jspecify.annotations.Nullable;

/**
 * The identity of a request. (R4)
 *
 * @param exact the hash with the body's bytes, which is the only one in the responses of early releases
 * @param canonical the hash with the body's canonical form
 * @param credentials the hash of the {@link Credentials}, or null if they are not compared
 */
record Fingerprint(String exact, String canonical, @Nullable String credentials) {
    static Fingerprint of(Attempt.Request request, CanonicalBody form, @Nullable String credentials) {
        byte[] body = request.body().get();
        return new Fingerprint(
                Digests.fingerprint(request.method(), request.target(), body),
                Digests.fingerprint(request.method(), request.target(), form.of(request.contentType(), body)),
                credentials);
    }

    boolean matches(Fingerprint other) {
        return exact.equals(other.exact) || canonical.equals(other.canonical);
    }

    /** Tells whether a request may get the response that is stored with this fingerprint. */
    boolean admits(Fingerprint retry) {
        return credentials == null || credentials.equals(retry.credentials);
    }
}
