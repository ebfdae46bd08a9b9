package io.reactivelock.idempotency.internal;

import io.reactivelock.idempotency.CanonicalBody;

/**
 * The identity of a request. (R4)
 *
 * @param exact the hash with the body's bytes, which is all that earlier releases store and compare
 * @param canonical the hash with the body's canonical form
 */
record Fingerprint(String exact, String canonical) {
    static Fingerprint of(Attempt.Request request, CanonicalBody form) {
        byte[] body = request.body().get();
        return new Fingerprint(
                Digests.fingerprint(request.method(), request.target(), body),
                Digests.fingerprint(request.method(), request.target(), form.of(request.contentType(), body)));
    }

    boolean matches(Fingerprint other) {
        return exact.equals(other.exact) || canonical.equals(other.canonical);
    }
}
