package io.reactivelock.idempotency.internal;

import java.util.Locale;

/**
 * What can tell apart two equal requests with one key and one caller. The second must not get the first one's response.
 * A scope is not part of the operation id, because a retry would run again after its value had changed. (R4)
 */
enum Scope {
    APPLICATION("to another application", "give each service its own reactive-lock.idempotency.consumer"),
    CREDENTIALS(
            "with other credentials",
            "identify the caller as docs/idempotency.md describes, or let clients send UUIDs"),
    TENANT(
            "for another tenant or host",
            "add the tenant to the caller as docs/idempotency.md describes, or let clients send UUIDs");

    final String difference;
    final String fix;

    /** Precedes the hash in a stored response. */
    final String prefix = "idempotent-" + name().toLowerCase(Locale.ROOT) + "-";

    Scope(String difference, String fix) {
        this.difference = difference;
        this.fix = fix;
    }
}
