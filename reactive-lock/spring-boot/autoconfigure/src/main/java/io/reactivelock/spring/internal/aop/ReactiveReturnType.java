package io.reactivelock.spring.internal.aop;

import java.lang.reflect.Method;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.core.KotlinDetector;
import org.springframework.core.MethodParameter;
import org.springframework.core.ReactiveAdapter;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.util.ClassUtils;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Adapts the return type of a reactive or suspending method to and from a publisher.
 *
 * @param adapter null for a suspending function, which Spring's proxy adapts itself
 */
public record ReactiveReturnType(
        boolean isMultiValue,
        boolean supportsEmpty,
        @Nullable ReactiveAdapter adapter) {
    private static final String FLOW = "kotlinx.coroutines.flow.Flow";
    private static final String DEFERRED = "kotlinx.coroutines.Deferred";
    private static final String COROUTINES_TO_REACTOR = "kotlinx.coroutines.reactor.MonoKt";

    /**
     * Resolves the return type of a reactive or suspending method.
     *
     * @throws IllegalArgumentException if the return type is eager or cannot be adapted
     */
    public static ReactiveReturnType of(Method method) {
        if (KotlinDetector.isSuspendingFunction(method)) {
            return suspending(method);
        }
        Class<?> type = method.getReturnType();
        ReactiveAdapter adapter = Objects.requireNonNull(
                ReactiveAdapterRegistry.getSharedInstance().getAdapter(type));
        if (!adapter.getDescriptor().isDeferred()
                || DEFERRED.equals(adapter.getReactiveType().getName())) {
            throw new IllegalArgumentException("it returns " + type.getName()
                    + ", which starts eagerly, cannot be restarted and carries no Reactor Context for the lease");
        }
        Object sample = adapter.fromPublisher(adapter.isMultiValue() ? Flux.empty() : Mono.empty());
        if (!type.isInstance(sample)) {
            throw new IllegalArgumentException("it returns " + type.getName()
                    + ", but the proxy can only return a "
                    + adapter.getReactiveType().getName());
        }
        return new ReactiveReturnType(
                adapter.isMultiValue(), adapter.getDescriptor().supportsEmpty(), adapter);
    }

    /**
     * Returns whether a reactive or blocking method can return an empty result for a skipped call.
     *
     * @throws IllegalArgumentException if the return type is not supported
     */
    public static boolean mayBeEmpty(Method method) {
        return BlockingReturnType.isBlocking(method)
                ? BlockingReturnType.of(method).mayBeEmpty()
                : of(method).supportsEmpty;
    }

    private static ReactiveReturnType suspending(Method method) {
        if (!ClassUtils.isPresent(COROUTINES_TO_REACTOR, ReactiveReturnType.class.getClassLoader())) {
            throw new IllegalArgumentException(
                    "it is a suspending function, which needs kotlinx-coroutines-reactor on the class path");
        }
        boolean flow =
                FLOW.equals(new MethodParameter(method, -1).getParameterType().getName());
        return new ReactiveReturnType(flow, true, null);
    }

    /** Invokes the method, and turns an exception that it throws into an error signal. */
    public Flux<Object> proceed(ProxyMethodInvocation call) {
        try {
            return Flux.from(toPublisher(LockedMethod.proceed(call)));
        } catch (Throwable e) {
            return Flux.error(e);
        }
    }

    /** Converts a publisher to the declared return type. */
    public Object fromPublisher(Publisher<Object> publisher) {
        return adapter == null ? publisher : adapter.fromPublisher(publisher);
    }

    /** Converts a value of the declared return type to a publisher. */
    @SuppressWarnings("unchecked") // the interceptors of a suspending function return a publisher
    public Publisher<Object> toPublisher(@Nullable Object result) {
        if (adapter != null) {
            return adapter.toPublisher(result);
        }
        return result == null ? Mono.empty() : (Publisher<Object>) result;
    }
}
