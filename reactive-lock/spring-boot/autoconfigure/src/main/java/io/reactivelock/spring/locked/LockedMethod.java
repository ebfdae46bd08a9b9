package io.reactivelock.spring.locked;

import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.interceptor.ExposeInvocationInterceptor;

/** A method with parsed and validated annotations. It acquires the locks for each call. */
interface LockedMethod {
    @Nullable
    Object invoke(ProxyMethodInvocation call) throws Throwable;

    /**
     * Proceeds with a copy of the invocation, because an invocation tracks its position in the chain and each
     * subscription starts anew. The copy is exposed again, because inner AspectJ advice looks it up and this may be
     * another thread.
     */
    static @Nullable Object proceed(ProxyMethodInvocation call) throws Throwable {
        return ExposeInvocationInterceptor.INSTANCE.invoke(call.invocableClone());
    }

    static ProxyMethodInvocation proxyCall(MethodInvocation invocation) {
        if (invocation instanceof ProxyMethodInvocation call) {
            return call;
        }
        throw new IllegalStateException("expected an invocation of a Spring proxy, but was " + invocation);
    }
}
