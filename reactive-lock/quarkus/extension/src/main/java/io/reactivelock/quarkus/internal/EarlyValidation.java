package io.reactivelock.quarkus.internal;

import jakarta.enterprise.context.spi.CreationalContext;
import jakarta.enterprise.inject.spi.BeanContainer;
import jakarta.enterprise.inject.spi.InterceptionType;
import jakarta.enterprise.inject.spi.Interceptor;
import jakarta.interceptor.InvocationContext;
import java.lang.reflect.Proxy;
import reactor.core.Exceptions;

/**
 * Lets Bean Validation report an argument from which no lock name can be built. It would otherwise run only inside the
 * lock. This class calls Quarkus's own interceptor, because only that one's exception makes an endpoint return 400.
 */
final class EarlyValidation {
    private EarlyValidation() {}

    /** Returns the locks of a call, or throws. Neither the method nor its transaction runs. */
    static CallLocks locksFor(BeanContainer beans, InvocationContext call, LockedMethod method) {
        try {
            return method.locksFor(call.getParameters());
        } catch (IllegalArgumentException noName) {
            call.getInterceptorBindings().stream()
                    .filter(binding -> binding.annotationType().getName().startsWith("io.quarkus.hibernate.validator."))
                    .flatMap(binding -> beans.resolveInterceptors(InterceptionType.AROUND_INVOKE, binding).stream())
                    .forEach(validator -> validate(beans, validator, call, noName));
            throw noName;
        }
    }

    private static <T> void validate(
            BeanContainer beans, Interceptor<T> validator, InvocationContext call, Exception noName) {
        InvocationContext stopped = (InvocationContext) Proxy.newProxyInstance(
                InvocationContext.class.getClassLoader(),
                new Class<?>[] {InvocationContext.class},
                (proxy, method, arguments) -> {
                    if (method.getName().equals("proceed")) {
                        throw noName;
                    }
                    return method.invoke(call, arguments);
                });
        CreationalContext<T> context = beans.createCreationalContext(validator);
        try {
            validator.intercept(InterceptionType.AROUND_INVOKE, validator.create(context), stopped);
        } catch (Exception e) {
            throw Exceptions.propagate(e);
        } finally {
            context.release();
        }
    }
}
