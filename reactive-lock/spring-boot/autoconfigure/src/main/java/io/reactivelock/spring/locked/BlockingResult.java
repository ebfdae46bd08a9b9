package io.reactivelock.spring.locked;

import java.lang.reflect.Method;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.stream.BaseStream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.core.KotlinDetector;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.util.ClassUtils;

/** The return type of a method whose work ends when it returns. */
record BlockingResult(Class<?> type) {
    static boolean isBlocking(Method method) {
        return !KotlinDetector.isSuspendingFunction(method) && !isReactive(method.getReturnType());
    }

    /**
     * @throws IllegalArgumentException if a lock cannot span the method's work
     */
    static BlockingResult of(Method method) {
        Class<?> type = method.getReturnType();
        if (outlastsTheCall(type)) {
            throw new IllegalArgumentException(
                    "it returns " + type.getName() + ", whose work would go on after the release of the lock");
        }
        if (!ClassUtils.isPresent(
                "io.reactivelock.blocking.BlockingLockClient", BlockingResult.class.getClassLoader())) {
            throw new IllegalArgumentException("it returns " + type.getName()
                    + ", and a blocking method needs reactive-lock-spring-boot-starter-jdbc, fencing-guard-jdbc or"
                    + " reactive-lock-blocking");
        }
        return new BlockingResult(type);
    }

    private static boolean isReactive(Class<?> type) {
        return ReactiveAdapterRegistry.getSharedInstance().getAdapter(type) != null;
    }

    private static boolean outlastsTheCall(Class<?> type) {
        return Future.class.isAssignableFrom(type) || BaseStream.class.isAssignableFrom(type) || isReactive(type);
    }

    boolean mayBeEmpty() {
        return type == void.class || !type.isPrimitive();
    }

    /** Returns the method's value, or the result of a skipped call. */
    @Nullable
    Object orEmpty(Optional<Object> value) {
        return value.orElse(type == Optional.class ? Optional.empty() : null);
    }

    /** Calls the method. A general return type can hide a result whose work has not run yet. */
    Optional<Object> proceed(ProxyMethodInvocation call) throws Throwable {
        Object result = LockedMethod.proceed(call);
        if (result != null && result.getClass() != type && outlastsTheCall(result.getClass())) {
            throw new IllegalStateException(ClassUtils.getQualifiedMethodName(call.getMethod()) + " returned a "
                    + result.getClass().getName() + ", whose work would go on after the release of the lock");
        }
        return Optional.ofNullable(result);
    }
}
