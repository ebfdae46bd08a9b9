package io.reactivelock.spring.internal.aop;

import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.internal.databases.GuardSchema;
import java.util.List;
import java.util.Optional;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.NoUniqueBeanDefinitionException;
import org.springframework.core.annotation.MergedAnnotation;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Finds the {@link FencingGuard} beans of annotated methods. */
public final class GuardResolver {
    private GuardResolver() {}

    /** Returns all guards that the application uses. */
    public static Flux<FencingGuard> resolveAll(BeanFactory beans) {
        return beans.containsBean(GuardSchema.PRIMARY_GUARD)
                ? primary(beans).flux()
                : Flux.fromIterable(findAll(beans));
    }

    /**
     * Returns the guard of a fenced method, or an empty Mono if it has none.
     *
     * @throws IllegalArgumentException if the guard is ambiguous
     */
    static Mono<FencingGuard> resolve(MergedAnnotation<Locked> annotation, BeanFactory beans) {
        return usesPrimary(annotation, beans) ? primary(beans) : Mono.justOrEmpty(find(annotation, beans));
    }

    /** Returns the guard that the annotation names or the application defines. */
    static Optional<FencingGuard> find(MergedAnnotation<Locked> annotation, BeanFactory beans) {
        if (usesPrimary(annotation, beans)) {
            return Optional.empty();
        }
        String name = annotation.getString("guard");
        try {
            return Optional.ofNullable(
                    name.isEmpty()
                            ? beans.getBeanProvider(FencingGuard.class).getIfAvailable()
                            : beans.getBean(name, FencingGuard.class));
        } catch (NoUniqueBeanDefinitionException e) {
            throw new IllegalArgumentException(
                    "there are several guards, " + e.getBeanNamesFound()
                            + ", and none is @Primary; select one, as in guard = \"stockGuard\"",
                    e);
        }
    }

    /** Returns the guard beans if the application defines any. */
    static List<FencingGuard> findAll(BeanFactory beans) {
        return beans.containsBean(GuardSchema.PRIMARY_GUARD)
                ? List.of()
                : beans.getBeanProvider(FencingGuard.class).stream().toList();
    }

    private static boolean usesPrimary(MergedAnnotation<Locked> annotation, BeanFactory beans) {
        return annotation.getString("guard").isEmpty() && beans.containsBean(GuardSchema.PRIMARY_GUARD);
    }

    @SuppressWarnings("unchecked")
    private static Mono<FencingGuard> primary(BeanFactory beans) {
        return beans.getBean(GuardSchema.PRIMARY_GUARD, Mono.class);
    }
}
