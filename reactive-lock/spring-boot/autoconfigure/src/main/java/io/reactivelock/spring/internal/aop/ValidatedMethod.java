package io.reactivelock.spring.internal.aop;

import java.lang.reflect.Method;
import java.util.List;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.ReflectiveMethodInvocation;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.util.ClassUtils;
import org.springframework.validation.annotation.Validated;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * A locked method of a {@link Validated} bean. Its arguments are validated before the lock, so that an invalid call
 * neither waits nor fails on its lock name. Spring's own validation stays inside the lock and the transaction, where a
 * constraint reads current data and an invalid result causes a rollback.
 *
 * @param reactive null if the method blocks
 */
record ValidatedMethod(LockedMethod locked, @Nullable ReactiveReturnType reactive) implements LockedMethod {
    /** The class needs Bean Validation, which may be absent. */
    private static final String VALIDATION =
            "org.springframework.validation.beanvalidation.MethodValidationInterceptor";

    static LockedMethod around(LockedMethod locked, Method method, Class<?> targetClass) {
        if (method.getParameterCount() == 0
                || !AnnotatedElementUtils.hasAnnotation(ClassUtils.getUserClass(targetClass), Validated.class)) {
            return locked;
        }
        return new ValidatedMethod(
                locked, BlockingReturnType.isBlocking(method) ? null : ReactiveReturnType.of(method));
    }

    @Override
    public @Nullable Object invoke(ProxyMethodInvocation call) throws Throwable {
        try {
            validateArguments(call);
        } catch (RuntimeException invalid) {
            if (reactive == null) {
                throw invalid;
            }
            return reactive.fromPublisher(reactive.isMultiValue() ? Flux.error(invalid) : Mono.error(invalid));
        }
        return locked.invoke(call);
    }

    private static void validateArguments(ProxyMethodInvocation call) throws Throwable {
        Advisor[] advisors = call.getProxy() instanceof Advised proxy ? proxy.getAdvisors() : new Advisor[0];
        for (Advisor advisor : advisors) {
            if (advisor.getAdvice() instanceof MethodInterceptor advice && isValidation(advice.getClass())) {
                try {
                    advice.invoke(new StoppedCall(call));
                } catch (Stopped valid) {
                    return;
                }
            }
        }
    }

    private static boolean isValidation(Class<?> advice) {
        return Stream.<Class<?>>iterate(advice, type -> type != null, Class::getSuperclass)
                .anyMatch(type -> type.getName().equals(VALIDATION));
    }

    /** Ends the validation once the arguments have passed, before it would check a result. */
    private static final class Stopped extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Stopped() {
            super(null, null, false, false);
        }
    }

    /** A call that does not proceed. It has its own arguments, because the validation replaces reactive ones. */
    private static final class StoppedCall extends ReflectiveMethodInvocation {
        StoppedCall(ProxyMethodInvocation call) {
            super(
                    call.getProxy(),
                    call.getThis(),
                    call.getMethod(),
                    call.getArguments().clone(),
                    null,
                    List.of());
        }

        @Override
        public Object proceed() {
            throw new Stopped();
        }
    }
}
