package io.reactivelock.quarkus.internal;

import io.reactivelock.quarkus.Locked;
import jakarta.annotation.Priority;
import jakarta.enterprise.inject.spi.BeanContainer;
import jakarta.inject.Inject;
import jakarta.interceptor.AroundInvoke;
import jakarta.interceptor.Interceptor;
import jakarta.interceptor.InvocationContext;
import org.jspecify.annotations.Nullable;

/** Runs inside the security interceptors (priority 150), and outside both kinds of transaction (200). */
@Interceptor
@Locked({})
@Priority(LockedInterceptor.PRIORITY)
class LockedInterceptor {
    static final int PRIORITY = Interceptor.Priority.PLATFORM_BEFORE + 190;

    private final LockedCalls calls;
    private final BeanContainer beans;

    @Inject
    LockedInterceptor(LockedCalls calls, BeanContainer beans) {
        this.calls = calls;
        this.beans = beans;
    }

    @AroundInvoke
    @Nullable
    Object lock(InvocationContext invocation) throws Exception {
        PreparedCall call = calls.of(invocation.getMethod());
        return call.invoke(() -> EarlyValidation.locksFor(beans, invocation, call.method()), invocation::proceed);
    }
}
