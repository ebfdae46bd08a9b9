package io.reactivelock.quarkus.internal;

import jakarta.enterprise.context.spi.CreationalContext;
import jakarta.enterprise.inject.spi.BeanContainer;
import jakarta.enterprise.inject.spi.InterceptionType;
import jakarta.enterprise.inject.spi.Interceptor;
import jakarta.interceptor.InvocationContext;
import java.lang.annotation.Annotation;
import java.lang.reflect.Proxy;

/**
 * Lets Bean Validation report an argument from which no lock name can be built. It would otherwise run only inside the
 * lock. This class calls Quarkus's own interceptor, because only that one's exception makes an endpoint return 400.
 */
final class EarlyValidation {
    private EarlyValidation() {}

    /** Throws the violations of a validated call that has no lock name. Neither the method nor its transaction runs. */
    static void run(BeanContainer beans, InvocationContext call, LockedMethod method) throws Exception {
        for (Annotation binding : call.getInterceptorBindings()) {
            if (binding.annotationType().getName().startsWith("io.quarkus.hibernate.validator.")) {
                try {
                    method.locksFor(call.getParameters());
                } catch (IllegalArgumentException noName) {
                    for (Interceptor<?> each : beans.resolveInterceptors(InterceptionType.AROUND_INVOKE, binding)) {
                        validate(beans, each, call, noName);
                    }
                }
            }
        }
    }

    private static <T> void validate(
            BeanContainer beans, Interceptor<T> validator, InvocationContext call, Exception noName) throws Exception {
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
        } catch (IllegalArgumentException e) {
            // If the arguments are valid, the call itself reports the name, which a Uni does in its result.
            if (!e.equals(noName)) {
                throw e;
            }
        } finally {
            context.release();
        }
    }
}
