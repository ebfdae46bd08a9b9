package io.reactivelock.spring.internal.aop;

import io.reactivelock.spring.internal.cache.LockedCall;
import io.reactivelock.spring.internal.data.EntityArguments;
import java.util.function.Consumer;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Shows a locked call to Spring Data's callbacks and to the caches.
 *
 * @param isFenced whether one of the method's locks is fenced
 */
record CallScope(EntityArguments entities, boolean isFenced) {
    @FunctionalInterface
    interface Body {
        @Nullable
        Object run() throws Throwable;
    }

    @Nullable
    Object run(MethodInvocation call, Body body) throws Throwable {
        Consumer<Boolean> exit = entities.enter(call.getArguments());
        LockedCall cached = isFenced ? LockedCall.enter(call.getMethod()) : null;
        boolean hasSucceeded = false;
        try {
            Object result = body.run();
            hasSucceeded = true;
            return result;
        } catch (Throwable e) {
            if (cached != null) {
                cached.fail();
            }
            throw e;
        } finally {
            if (cached != null) {
                cached.exit();
            }
            exit.accept(hasSucceeded);
        }
    }

    Mono<Object> around(MethodInvocation call, Mono<Object> locked) {
        Mono<Object> scoped = entities.around(call.getArguments(), locked);
        return isFenced ? LockedCall.around(call.getMethod(), scoped) : scoped;
    }

    <T> Flux<T> around(MethodInvocation call, Flux<T> locked) {
        Flux<T> scoped = entities.around(call.getArguments(), locked);
        return isFenced ? LockedCall.around(call.getMethod(), scoped) : scoped;
    }
}
