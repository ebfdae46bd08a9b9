package io.reactivelock.spring.internal.aop;

import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.spring.LeaderOnly;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.internal.FencingPolicy;
import io.reactivelock.spring.internal.LockUse;
import io.reactivelock.spring.internal.StartupException;
import io.reactivelock.spring.internal.pools.FencedPools;
import io.reactivelock.spring.internal.pools.PoolPostProcessor;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.util.ClassUtils;

/**
 * Verifies at startup that each method's lease can reach a fenced connection pool. It inspects only bean definitions,
 * so a {@link FenceUsageTracker} confirms the result at runtime. Guards for non-SQL stores are ignored.
 *
 * <p>A problem is only logged, even with {@code fenced = TRUE}, because the method may pass its lease to a guard
 * explicitly. {@link RequiredFencing} can turn the warning into a startup failure.
 */
public final class FencingVerifier {
    private final ConfigurableListableBeanFactory beans;

    // Guarded by this
    private @Nullable List<Runnable> pending = new ArrayList<>();

    public FencingVerifier(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    /** Registers a {@link Locked} method for verification. After startup, verifies it immediately. */
    FenceUsageTracker verifyLocked(Method method, Class<?> targetClass, List<MergedAnnotation<Locked>> annotations) {
        return register(method, targetClass, (check, tracker) -> check.verifyLocked(annotations, tracker));
    }

    /** Registers a {@link LeaderOnly} method for verification. After startup, verifies it immediately. */
    public FenceUsageTracker verifyLeaderOnly(Method method, Class<?> targetClass) {
        return register(method, targetClass, (check, tracker) -> check.verifyLeaderOnly(tracker));
    }

    private FenceUsageTracker register(
            Method method, Class<?> targetClass, BiConsumer<Verification, FenceUsageTracker> action) {
        FenceUsageTracker tracker = new FenceUsageTracker();
        Class<?> userClass = ClassUtils.getUserClass(targetClass);
        Runnable task = () -> {
            if (beans.containsBean(FencedPools.NAME)) {
                action.accept(new Verification(beans, method, userClass), tracker);
            }
            new RequiredFencing(beans, method, userClass).requireGuard();
        };
        if (!deferUntilStartup(task)) {
            task.run();
        }
        return tracker;
    }

    private synchronized boolean deferUntilStartup(Runnable task) {
        return pending != null && pending.add(task);
    }

    /** Verifies the registered methods. Call this once all non-lazy pools exist. */
    public void verifyPending() {
        List<Runnable> waiting;
        synchronized (this) {
            waiting = pending == null ? List.of() : pending;
            pending = null;
        }
        waiting.forEach(Runnable::run);
    }

    /** Fails startup if fencing is required and a pool has no proxy. Call this before runners and jobs start. */
    void verifyPools() {
        if (beans.containsBean(FencedPools.NAME) && FencingPolicy.isRequired(beans) && LockUse.ofFence(beans)) {
            FencedPools pools = beans.getBean(FencedPools.NAME, FencedPools.class);
            pools.use(beans);
            pools.requireProxied(StartupException::new);
        }
    }

    /**
     * If fencing is required, rejects a call during bean creation that is already known to be unfenced. It creates no
     * pool and no guard, because their dependencies may be in creation.
     */
    void verifyEarlyCall(Method method, Class<?> targetClass) {
        Class<?> userClass = ClassUtils.getUserClass(targetClass);
        RequiredFencing required = new RequiredFencing(beans, method, userClass);
        if (!required.applies()) {
            return;
        }
        if (beans.containsBean(FencedPools.NAME)) {
            new Verification(beans, method, userClass).rejectKnownProblems();
        }
        if (!beans.containsBean(GuardResolver.IF_USED)) {
            required.requireGuard();
        }
    }

    /** The verification of one method. Inner class to avoid a hard dependency on the guard. */
    private record Verification(ConfigurableListableBeanFactory beans, Method method, Class<?> targetClass) {
        private static final String ADVICE =
                ". Ignore this if it passes its lease to a guard itself. If it writes nothing, ";
        private static final String JDBC_PROCESSOR = "fencedDataSources";
        private static final String R2DBC_PROCESSOR = "fencedConnectionFactories";
        private static final String R2DBC_GUARD = "io.reactivelock.fencing.r2dbc.R2dbcFencingGuard";

        /**
         * A lock whose writes should be fenced.
         *
         * @param guard null if there is none, or if the auto-configured guard is resolved on first use
         */
        private record FencedLock(@Nullable FencingGuard guard, boolean namesGuard) {}

        void verifyLocked(List<MergedAnnotation<Locked>> annotations, FenceUsageTracker tracker) {
            verify(fencedLocks(annotations), annotations.size(), "set fenced = FALSE", tracker);
        }

        void rejectKnownProblems() {
            FencedPools pools = beans.getBean(FencedPools.NAME, FencedPools.class);
            if (!pools.isOn()) {
                return;
            }
            Stream.of(JDBC_PROCESSOR, R2DBC_PROCESSOR)
                    .forEach(name -> findProcessor(name).ifPresent(PoolPostProcessor::reportEarlyBeans));
            fencedLocks(LockedAnnotations.find(method, targetClass)).stream()
                    .filter(this::needsPool)
                    .flatMap(lock -> findProblem(lock).stream())
                    .forEach(new RequiredFencing(beans, method, targetClass)::rejectUnfenced);
            pools.requireProxied(StartupException::new);
        }

        private List<FencedLock> fencedLocks(List<MergedAnnotation<Locked>> annotations) {
            return annotations.stream()
                    .filter(LockedAnnotations::isFenced)
                    .map(each -> new FencedLock(
                            GuardResolver.findBean(each, beans).orElse(null),
                            !each.getString("guard").isEmpty()))
                    .toList();
        }

        private boolean needsPool(FencedLock lock) {
            return lock.guard() == null || processorName(lock.guard()).isPresent();
        }

        /** A leader uses every guard, because {@code @LeaderOnly} can neither select one nor disable fencing. */
        void verifyLeaderOnly(FenceUsageTracker tracker) {
            List<FencedLock> perGuard = beans.containsBean(GuardResolver.IF_USED)
                    ? List.of()
                    : beans.getBeanProvider(FencingGuard.class).stream()
                            .map(guard -> new FencedLock(guard, false))
                            .toList();
            List<FencedLock> locks = perGuard.isEmpty() ? List.of(new FencedLock(null, false)) : perGuard;
            verify(locks, locks.size(), "it needs no fence", tracker);
        }

        /**
         * @param lockCount the method's total number of locks, including unfenced ones
         * @param readOnlyAdvice the advice to log for a method that writes nothing
         */
        private void verify(List<FencedLock> locks, int lockCount, String readOnlyAdvice, FenceUsageTracker tracker) {
            FencedPools pools = beans.getBean(FencedPools.NAME, FencedPools.class);
            List<FencedLock> fenced = locks.stream().filter(this::needsPool).toList();
            if (fenced.isEmpty() || !pools.isOn()) {
                return;
            }
            pools.use(beans);
            String name = ClassUtils.getQualifiedMethodName(method, targetClass);
            boolean isTracked = fenced.size() == lockCount;
            for (FencedLock lock : fenced) {
                String reason = findProblem(lock).orElse(null);
                if (reason != null) {
                    new RequiredFencing(beans, method, targetClass).rejectUnfenced(reason);
                    pools.methods().report(name, reason + ADVICE + readOnlyAdvice);
                    isTracked = false;
                }
            }
            if (isTracked) {
                tracker.start(pools.methods().watch(name, readOnlyAdvice));
            }
        }

        private Optional<String> processorName(FencingGuard guard) {
            if (guard.fence() instanceof DataSource) {
                return Optional.of(JDBC_PROCESSOR);
            }
            return isSubtype(guard.getClass(), R2DBC_GUARD) ? Optional.of(R2DBC_PROCESSOR) : Optional.empty();
        }

        private Optional<String> findProblem(FencedLock lock) {
            boolean isBlocking = BlockingReturnType.isBlocking(method);
            String expected = isBlocking ? JDBC_PROCESSOR : R2DBC_PROCESSOR;
            Optional<PoolPostProcessor<?>> processor = findProcessor(expected);
            if (processor.isPresent()) {
                return processor.get().obstacle(!lock.namesGuard());
            }
            boolean hasMatchingGuard =
                    lock.guard() != null && processorName(lock.guard()).equals(Optional.of(expected));
            String other = isBlocking ? R2DBC_PROCESSOR : JDBC_PROCESSOR;
            if (hasMatchingGuard || findProcessor(other).isEmpty()) {
                return Optional.empty();
            }
            return Optional.of(
                    isBlocking
                            ? "the lease of a blocking method stays on its thread, where no R2DBC pool can see it;"
                                    + " return a Mono or a Flux, or add fencing-guard-jdbc for writes through JDBC"
                            : "the lease of a reactive or suspending method stays in the Reactor Context, where no JDBC"
                                    + " pool can see it; move the annotation to a blocking method");
        }

        private Optional<PoolPostProcessor<?>> findProcessor(String beanName) {
            return beans.containsLocalBean(beanName)
                            && beans.getBean(beanName) instanceof PoolPostProcessor<?> found
                            && !found.names().isEmpty()
                    ? Optional.of(found)
                    : Optional.empty();
        }

        private boolean isSubtype(Class<?> type, String className) {
            ClassLoader loader = beans.getBeanClassLoader();
            return ClassUtils.isPresent(className, loader)
                    && ClassUtils.resolveClassName(className, loader).isAssignableFrom(type);
        }
    }
}
