package io.reactivelock.quarkus.internal;

import io.reactivelock.LockRequest;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.quarkus.internal.NameTemplate.Placeholder;
import io.reactivelock.shared.internal.framework.AnnotatedLocks;
import io.reactivelock.shared.internal.framework.DefaultMaxHold;
import io.reactivelock.shared.internal.framework.LockedAttributes;
import io.smallrye.mutiny.Uni;
import jakarta.transaction.Transactional;
import jakarta.transaction.Transactional.TxType;
import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.eclipse.microprofile.config.ConfigProvider;
import org.jspecify.annotations.Nullable;

/**
 * A method with its parsed {@link Locked} annotation.
 *
 * @param permits the placeholder for the number of holders, or null if that is the same for all calls
 * @param options the settings of all its locks
 */
record LockedMethod(
        Method source,
        Locked locked,
        List<NameTemplate> names,
        @Nullable NameTemplate permits,
        LockRequest options) {
    /** Throws {@link IllegalArgumentException} if a name or a duration is invalid. */
    static LockedMethod of(Method source, LockRequest defaults) {
        Locked locked = source.getAnnotation(Locked.class);
        LockRequest options = defaults.reentrant();
        options = Settings.duration("leaseTime", locked.leaseTime(), options::leaseTime)
                .orElse(options);
        options = Settings.duration("waitTime", locked.waitTime(), options::waitTime)
                .orElse(options);
        options =
                Settings.duration("maxHold", locked.maxHold(), options::maxHold).orElse(options);
        options = Settings.duration("holdAtLeast", locked.holdAtLeast(), options::holdAtLeast)
                .orElse(options);
        options = DefaultMaxHold.apply(
                options, isScheduled(source) || !locked.period().isEmpty());
        List<NameTemplate> names = Stream.of(locked.value())
                .map(name -> NameTemplate.of(name, source, locked.each()))
                .toList();
        if (locked.each()
                && names.stream().flatMap(name -> name.placeholders().stream()).noneMatch(Placeholder::isCollection)) {
            throw new IllegalArgumentException("each = true needs a collection or an array, as in item:{skus}");
        }
        NameTemplate permits =
                locked.permits().startsWith("{") ? NameTemplate.of(locked.permits(), source, false) : null;
        options = AnnotatedLocks.withMode(options, locked.mode(), permits == null ? locked.permits() : "1");
        return new LockedMethod(source, locked, names, permits, options);
    }

    static Stream<Method> declaredIn(Class<?> type) {
        return Stream.of(type.getDeclaredMethods())
                .filter(method -> method.isAnnotationPresent(Locked.class) && !method.isSynthetic());
    }

    /** Compares names, because the scheduler may be absent. The second one is the container of repeated annotations. */
    static boolean isScheduled(Method method) {
        return Stream.of(method.getAnnotations())
                .anyMatch(each ->
                        each.annotationType().getName().matches("io\\.quarkus\\.scheduler\\.Scheduled(\\$Schedules)?"));
    }

    static boolean isReactive(Method method) {
        return method.getReturnType() == Uni.class;
    }

    static String nameOf(Method method) {
        return method.getDeclaringClass().getName() + "." + method.getName();
    }

    String name() {
        return nameOf(source);
    }

    LockedAttributes attributes() {
        return new LockedAttributes(
                names.size() == 1 && !locked.each(),
                locked.oncePerPeriod(),
                !locked.period().isEmpty(),
                locked.catchUp(),
                locked.attempts(),
                !locked.permits().isEmpty(),
                locked.mode() != Locked.Mode.PLAIN,
                locked.onBusy() == Locked.OnBusy.FAIL,
                isRetriedOutsideTheLock());
    }

    /** By default, {@code @Retry} runs inside the lock, so that all its attempts are one run of a job. */
    private boolean isRetriedOutsideTheLock() {
        return LockedAttributes.hasRetry(annotations().map(Annotation::annotationType))
                && ConfigProvider.getConfig()
                        .getOptionalValue("mp.fault.tolerance.interceptor.priority", Integer.class)
                        .filter(priority -> priority < LockedInterceptor.PRIORITY)
                        .isPresent();
    }

    /** Sorts the locks by name, so that two calls cannot deadlock. */
    CallLocks locksFor(Object[] arguments) {
        LockRequest terms = permits == null
                ? options
                : AnnotatedLocks.withPermits(options, permits.resolve(arguments).getFirst());
        Map<String, LockRequest> sorted = new TreeMap<>();
        for (NameTemplate template : names) {
            for (String each : template.resolve(arguments)) {
                sorted.computeIfAbsent(each, name -> terms.name(name).group(template.group()));
                if (locked.each()) {
                    AnnotatedLocks.requireFewLocks(sorted.size(), template.text());
                }
            }
        }
        AnnotatedLocks.requireAnyLock(sorted.size(), names.get(0).text());
        return new CallLocks(List.copyOf(sorted.values()), Arrays.asList(arguments));
    }

    Optional<TxType> transactionType() {
        return annotation(Transactional.class.getName()).map(found -> ((Transactional) found).value());
    }

    /** Returns the annotations of the method, and then those of its class. */
    Stream<Annotation> annotations() {
        return Stream.of(source.getAnnotations(), source.getDeclaringClass().getAnnotations())
                .flatMap(Stream::of);
    }

    /** Finds an annotation of the method or else of its class. It takes a name, because the type may be missing. */
    Optional<Annotation> annotation(String type) {
        return annotations()
                .filter(annotation -> annotation.annotationType().getName().equals(type))
                .findFirst();
    }
}
