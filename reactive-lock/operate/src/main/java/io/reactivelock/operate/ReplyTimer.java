package io.reactivelock.operate;

import io.reactivelock.LockBackendException;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** The clock of an operator, and the time that a store has for each reply. */
record ReplyTimer(Scheduler scheduler, Duration timeout) {
    /** Limits a request to the lock store. Without a reply, its outcome is unknown. */
    <T> Mono<T> limited(String name, Mono<T> request) {
        Mono<T> silence = Mono.error(() -> new LockBackendException(
                name,
                LockBackendException.Kind.UNKNOWN,
                "the store did not reply within " + Texts.duration(timeout) + "; check the server and the network",
                null));
        return request.timeout(timeout, silence, scheduler).onErrorStop(); // G11
    }

    /** Limits a request to the guard's storage, which can also wait for the guard's lock timeout. */
    <T> Mono<T> limited(FencingGuard guard, String resource, Mono<T> request) {
        Duration limit = timeout.plus(guard.options().lockTimeout());
        Mono<T> silence = Mono.error(() -> new FencingGuardException(
                FencingGuardException.Kind.UNKNOWN,
                "resource '" + resource + "': the guard's storage did not reply within " + Texts.duration(limit)
                        + "; check that server and the network",
                null));
        return request.timeout(limit, silence, scheduler).onErrorStop(); // G11
    }
}
