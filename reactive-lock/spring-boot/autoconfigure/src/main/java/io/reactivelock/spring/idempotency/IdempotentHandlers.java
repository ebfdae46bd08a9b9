package io.reactivelock.spring.idempotency;

import static org.springframework.core.annotation.MergedAnnotations.SearchStrategy.TYPE_HIERARCHY;

import io.reactivelock.spring.Locked;
import io.reactivelock.spring.internal.aop.LockedAnnotations;
import java.lang.reflect.AnnotatedElement;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.web.bind.annotation.RequestMethod;
import org.springframework.web.method.HandlerMethod;
import org.springframework.web.reactive.result.method.RequestMappingInfo;
import org.springframework.web.reactive.result.method.RequestMappingInfoHandlerMapping;
import org.springframework.web.util.pattern.PathPattern;

/** Finds and validates the {@link Idempotent} handler methods at startup. */
final class IdempotentHandlers {
    private IdempotentHandlers() {}

    static boolean isIdempotent(Object handler) {
        return handler instanceof HandlerMethod method
                && (method.hasMethodAnnotation(Idempotent.class) || IdempotentBeans.isOn(method.getBeanType()));
    }

    /**
     * Returns the paths of the annotated handler methods.
     *
     * @param methods the HTTP methods that the filter handles
     * @throws IllegalStateException if an annotation would have no effect, or a busy lock would skip its handler
     */
    static List<PathPattern> paths(ListableBeanFactory beans, Set<String> methods) {
        List<AnnotatedElement> unused = IdempotentBeans.annotated(beans);
        if (unused.isEmpty()) {
            return List.of();
        }
        List<PathPattern> paths = new ArrayList<>();
        for (var mapping :
                beans.getBeansOfType(RequestMappingInfoHandlerMapping.class).values()) {
            mapping.getHandlerMethods().forEach((info, handler) -> {
                if (isIdempotent(handler) && accepts(info, methods)) {
                    requireNoSkip(handler);
                    unused.removeIf(List.of(handler.getMethod(), handler.getBeanType())::contains);
                    paths.addAll(info.getPatternsCondition().getPatterns());
                }
            });
        }
        if (!unused.isEmpty()) {
            throw new IllegalStateException("@Idempotent has no effect on " + unused + ": it needs a controller's"
                    + " handler method for one of " + methods + "; move it, or set reactive-lock.idempotency.methods");
        }
        return List.copyOf(paths);
    }

    private static boolean accepts(RequestMappingInfo info, Set<String> methods) {
        Set<RequestMethod> mapped = info.getMethodsCondition().getMethods();
        return mapped.isEmpty() || mapped.stream().map(RequestMethod::name).anyMatch(methods::contains);
    }

    private static void requireNoSkip(HandlerMethod handler) {
        if (Stream.of(handler.getMethod(), handler.getBeanType())
                .flatMap(place -> MergedAnnotations.from(place, TYPE_HIERARCHY).stream(Locked.class))
                .anyMatch(lock -> LockedAnnotations.onBusy(lock) == Locked.OnBusy.SKIP)) {
            throw new IllegalStateException(handler + " is @Idempotent, but a busy lock would skip it, and each retry"
                    + " would then get the stored empty response; let its @Locked wait, or use onBusy = FAIL");
        }
    }
}
