package io.reactivelock.spring.internal.aop;

import io.reactivelock.spring.internal.cache.LockedCall;
import io.reactivelock.spring.internal.data.EntityArguments;
import java.lang.ScopedValue.CallableOp;
import org.aopalliance.intercept.MethodInvocation;
import reactor.core.publisher.Flux;

/**
 * Shows a locked call to Spring Data's callbacks and to the caches.
 *
 * @param isFenced whether one of the method's locks is fenced
 */
record CallScope(EntityArguments entities, boolean isFenced) {
    <T> T run(MethodInvocation call, CallableOp<T, Throwable> locked) throws Throwable {
        return entities.run(call.getArguments(), isFenced ? () -> LockedCall.run(call.getMethod(), locked) : locked);
    }

    <T> Flux<T> around(MethodInvocation call, Flux<T> locked) {
        Flux<T> scoped = entities.around(call.getArguments(), locked);
        return isFenced ? LockedCall.around(call.getMethod(), scoped) : scoped;
    }
}
