package io.reactivelock.idempotency;

import io.reactivelock.idempotency.internal.CanonicalJson;

/**
 * Decides which different bodies mean the same request. A retry with the same bytes is always the same request.
 * Implementations must be thread-safe, must not block, and must give the same result in every instance of a service.
 */
@FunctionalInterface
public interface CanonicalBody {
    /**
     * Returns the bytes that all bodies with this meaning share. An exception fails the request before its handler.
     *
     * @param contentType the request's {@code Content-Type}, or an empty text
     * @param body the request's body, which must stay unchanged
     * @return the canonical form, or the body itself
     */
    byte[] of(String contentType, byte[] body);

    /**
     * Returns the default. It ignores the spacing of JSON, the order of members, and the choice of escapes. Numbers and
     * other types of content are compared as they are written.
     *
     * @return the form for JSON
     */
    static CanonicalBody json() {
        return CanonicalJson::of;
    }

    /** {@return the form under which any other byte makes another request} */
    static CanonicalBody exact() {
        return (contentType, body) -> body;
    }
}
