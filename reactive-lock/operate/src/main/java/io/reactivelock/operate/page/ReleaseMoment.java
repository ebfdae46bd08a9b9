package io.reactivelock.operate.page;

import io.reactivelock.operate.ClientInfo;
import io.reactivelock.operate.Revocation;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** The moment at which a revocation frees the lock. These are the choices of {@code rlock revoke}. */
enum ReleaseMoment {
    /** At once if every resource has a fence, and otherwise at the end of the lease. */
    FENCE,
    LEASE,
    NOW;

    static ReleaseMoment parse(String text) {
        return Arrays.stream(values())
                .filter(release -> release.toString().equals(text))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("the release must be fence, lease or now"));
    }

    /** {@code rlock run} raises a fence for any program, so that fence says nothing about the program's writes. */
    static ReleaseMoment defaultFor(Optional<ClientInfo> client) {
        return client.filter(info -> info.application().startsWith("rlock ")).isPresent() ? LEASE : FENCE;
    }

    Revocation applyTo(Revocation revocation) {
        return switch (this) {
            case FENCE -> revocation;
            case LEASE -> revocation.afterLease();
            case NOW -> revocation.withoutWaiting();
        };
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
