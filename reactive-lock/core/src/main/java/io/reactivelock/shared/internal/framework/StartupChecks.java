package io.reactivelock.shared.internal.framework;

import io.reactivelock.Holder;
import io.reactivelock.shared.internal.FailureReason;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.LockBackend;
import java.time.Duration;
import java.util.stream.Stream;
import reactor.core.publisher.Mono;

/** The checks of the SQL schemas that Spring and Quarkus run at startup. */
public final class StartupChecks {
    private StartupChecks() {}

    /** Fails if the schema lacks this release's routines for locks. It takes one lock for a moment. */
    public static Mono<Void> probeLockSchema(LockBackend backend) {
        return takeAndRelease(backend, "reactive-lock:schema");
    }

    /** Fails if the schema lacks this release's routines for permits. It takes one permit for a moment. */
    public static Mono<Void> probePermitSchema(LockBackend backend) {
        return Mono.justOrEmpty(backend.permits())
                .flatMap(permits -> takeAndRelease(permits, "reactive-lock:permit-schema"));
    }

    private static Mono<Void> takeAndRelease(LockBackend backend, String name) {
        AcquireCommand probe = new AcquireCommand(name, new Holder(0, 0), Duration.ofSeconds(1), 0, 1);
        return backend.tryAcquire(probe)
                .then(backend.release(name, probe.holder()))
                .then();
    }

    /**
     * Returns whether a part of the guard's schema is missing, which fails startup. Any other failure of the check only
     * causes a warning, because the database may recover a moment later.
     */
    public static boolean lacksGuardSchema(Throwable failure) {
        return Stream.of(FailureReason.SCHEMA_ABSENT, FailureReason.SCHEMA_INCOMPLETE, FailureReason.FENCE_TRIGGERS_OFF)
                .anyMatch(reason -> reason.isOf(failure));
    }
}
