package io.reactivelock.spring.internal.aop;

import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.interceptor.ExposeInvocationInterceptor;

/** A method with parsed and validated annotations. It acquires the locks for each call. */
interface LockedMethod {
    @Nullable
    Object invoke(ProxyMethodInvocation call) throws Throwable;

    /**
     * Proceeds with a clone of the invocation, so that every subscription runs the remaining advice. The clone is
     * exposed for AspectJ advice, which may now run on another thread.
     */
    static @Nullable Object proceed(ProxyMethodInvocation call) throws Throwable {
        return ExposeInvocationInterceptor.INSTANCE.invoke(call.invocableClone());
    }
}
