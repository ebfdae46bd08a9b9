package io.reactivelock.quarkus.internal;

import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.mutiny.internal.Caller;
import io.smallrye.mutiny.Uni;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Runs a call once its {@link Schemas} are ready. If they have been dropped, as by a test's {@code flyway.clean()}, it
 * restores them, and repeats the call unless its body has started.
 */
record PreparedCall(LockedMethod method, LockedCalls.Call call, Schemas schemas) {
    @Nullable
    Object invoke(Supplier<CallLocks> names, Callable<?> body) throws Exception {
        AtomicBoolean hasStarted = new AtomicBoolean();
        Callable<?> tracked = () -> {
            hasStarted.set(true);
            return body.call();
        };
        Predicate<Throwable> isRepeated = failure -> schemas.forgetIfDropped(failure) && !hasStarted.get();
        if (LockedMethod.isReactive(method.source())) {
            Uni<?> locked = (Uni<?>) Objects.requireNonNull(call.invoke(names, tracked));
            Uni<Object> prepared = Uni.createFrom()
                    .deferred(() ->
                            isReady() ? locked : Caller.uni(caller -> prepare()).chain(() -> locked));
            return prepared.onFailure(isRepeated).recoverWithUni(prepared);
        }
        try {
            return invokeBlocking(names, tracked);
        } catch (RuntimeException e) {
            if (!isRepeated.test(e)) {
                throw e;
            }
            return invokeBlocking(names, tracked);
        }
    }

    private @Nullable Object invokeBlocking(Supplier<CallLocks> names, Callable<?> body) throws Exception {
        if (!isReady()) {
            BlockingCalls.requireBlockingThread(method.name());
            BlockingCalls.awaitUninterruptibly(prepare());
        }
        return call.invoke(names, body);
    }

    private boolean isReady() {
        return schemas.locks.hasSucceeded()
                && (schemas.guard.hasSucceeded() || !method.locked().fenced());
    }

    /** A job goes on while the database is down, because it waits for that database itself. */
    private Mono<Void> prepare() {
        return schemas.locks
                .run()
                .then(method.locked().fenced() ? schemas.guard.run() : Mono.empty())
                .onErrorComplete(e -> method.locked().oncePerPeriod() && !(e instanceof IllegalStateException));
    }
}
