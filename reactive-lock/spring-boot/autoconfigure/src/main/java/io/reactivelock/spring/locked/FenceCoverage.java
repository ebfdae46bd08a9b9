package io.reactivelock.spring.locked;

import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.spring.LeaderOnly;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.internal.pools.FencedPools;
import io.reactivelock.spring.internal.pools.PoolPostProcessor;
import io.reactivelock.spring.locked.LockScope.GuardedScope;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.util.ClassUtils;

/**
 * Decides for each locked method whether a pool can see its lease. It reads only bean definitions, and asks no
 * database. A method that passes is watched, because its writes can still take a way that no definition shows.
 *
 * <p>A method whose lease no pool can see causes only a warning, even with {@code fenced = TRUE}, because it may pass
 * that lease to a guard itself. {@link RequiredFencing} can turn that warning into a failure. A method with the guard of
 * another store is ignored.
 */
final class FenceCoverage {
    private final ConfigurableListableBeanFactory beans;

    // Guarded by this
    private @Nullable List<Runnable> beforeStart = new ArrayList<>();

    FenceCoverage(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    /** Judges a method at startup, or at once if startup is over. */
    FenceUsageTracker of(Method method, Class<?> targetClass, List<MergedAnnotation<Locked>> annotations) {
        return judged(method, targetClass, (verdict, fence) -> verdict.ofLocked(annotations, fence));
    }

    /** Judges a {@link LeaderOnly} method at the same time as {@link #of}. */
    FenceUsageTracker ofLeader(Method method, Class<?> targetClass) {
        return judged(method, targetClass, (verdict, fence) -> verdict.ofLeader(fence));
    }

    private FenceUsageTracker judged(Method method, Class<?> targetClass, BiConsumer<Verdict, FenceUsageTracker> how) {
        FenceUsageTracker fence = new FenceUsageTracker();
        Class<?> userClass = ClassUtils.getUserClass(targetClass);
        Runnable judge = () -> {
            if (beans.containsBean(FencedPools.NAME)) {
                how.accept(new Verdict(beans, method, userClass), fence);
            }
            new RequiredFencing(beans, method, userClass).requireGuard();
        };
        if (!postpone(judge)) {
            judge.run();
        }
        return fence;
    }

    private synchronized boolean postpone(Runnable judge) {
        return beforeStart != null && beforeStart.add(judge);
    }

    /** Runs when all pools that are not lazy exist. */
    void start() {
        List<Runnable> waiting;
        synchronized (this) {
            waiting = beforeStart == null ? List.of() : beforeStart;
            beforeStart = null;
        }
        waiting.forEach(Runnable::run);
    }

    /** A class of its own, so that the JVM loads it only with a guard. */
    private record Verdict(ConfigurableListableBeanFactory beans, Method method, Class<?> targetClass) {
        private static final String OF_JDBC = "fencedDataSources";
        private static final String OF_R2DBC = "fencedConnectionFactories";
        private static final String R2DBC_GUARD = "io.reactivelock.fencing.r2dbc.R2dbcFencingGuard";

        /**
         * One lease of a method that should be fenced.
         *
         * @param guard null if the starter decides later whether there is one
         */
        private record Demand(@Nullable FencingGuard guard, boolean namesGuard) {}

        void ofLocked(List<MergedAnnotation<Locked>> annotations, FenceUsageTracker fence) {
            List<Demand> demands = annotations.stream()
                    .filter(each -> fencing(each) != Locked.Fencing.FALSE)
                    .map(each -> new Demand(
                            GuardedScope.chosen(each, beans).orElse(null),
                            !each.getString("guard").isEmpty()))
                    .toList();
            apply(demands, annotations.size(), "set fenced = FALSE", fence);
        }

        /** A term advances each guard, and its annotation has no attribute that turns the fence off. */
        void ofLeader(FenceUsageTracker fence) {
            List<Demand> ofGuards = beans.containsBean(GuardedScope.IF_USED)
                    ? List.of()
                    : beans.getBeanProvider(FencingGuard.class).stream()
                            .map(guard -> new Demand(guard, false))
                            .toList();
            List<Demand> demands = ofGuards.isEmpty() ? List.of(new Demand(null, false)) : ofGuards;
            apply(demands, demands.size(), "it needs no fence", fence);
        }

        /**
         * @param leases the number of all leases of the method, also of those that need no fence
         * @param ifHarmless the advice for a method that writes nothing
         */
        private void apply(List<Demand> demands, int leases, String ifHarmless, FenceUsageTracker fence) {
            FencedPools pools = beans.getBean(FencedPools.NAME, FencedPools.class);
            List<Demand> fenced =
                    demands.stream().filter(each -> !hasOtherStore(each)).toList();
            if (fenced.isEmpty() || !pools.isOn()) {
                return;
            }
            pools.use(beans);
            String name = ClassUtils.getQualifiedMethodName(method, targetClass);
            boolean isWatched = fenced.size() == leases;
            for (Demand demand : fenced) {
                String reason = obstacle(demand).orElse(null);
                if (reason != null) {
                    new RequiredFencing(beans, method, targetClass).rejectUnfenced(reason);
                    pools.methods()
                            .report(
                                    name,
                                    reason
                                            + ". Ignore this if it passes its lease to a guard itself. If it writes nothing, "
                                            + ifHarmless);
                    isWatched = false;
                }
            }
            if (isWatched) {
                fence.watchWith(pools.methods().watch(name, ifHarmless));
            }
        }

        private static Locked.Fencing fencing(MergedAnnotation<Locked> annotation) {
            return annotation.getEnum("fenced", Locked.Fencing.class);
        }

        private boolean hasOtherStore(Demand demand) {
            return demand.guard() != null && driverOf(demand.guard()).isEmpty();
        }

        private Optional<String> driverOf(FencingGuard guard) {
            if (guard.fence() instanceof DataSource) {
                return Optional.of(OF_JDBC);
            }
            return isA(guard.getClass(), R2DBC_GUARD) ? Optional.of(OF_R2DBC) : Optional.empty();
        }

        private Optional<String> obstacle(Demand demand) {
            boolean isBlocking = BlockingResult.isBlocking(method);
            String own = isBlocking ? OF_JDBC : OF_R2DBC;
            Optional<PoolPostProcessor<?>> ofMethod = withPools(own);
            if (ofMethod.isPresent()) {
                return ofMethod.get().obstacle(!demand.namesGuard());
            }
            boolean hasOwnGuard = Optional.ofNullable(demand.guard())
                    .flatMap(this::driverOf)
                    .filter(own::equals)
                    .isPresent();
            if (hasOwnGuard || withPools(isBlocking ? OF_R2DBC : OF_JDBC).isEmpty()) {
                return Optional.empty();
            }
            return Optional.of(
                    isBlocking
                            ? "the lease of a blocking method stays on its thread, where no R2DBC pool can see it;"
                                    + " return a Mono or a Flux, or add fencing-guard-jdbc for writes through JDBC"
                            : "the lease of a reactive or suspending method stays in the Reactor Context, where no JDBC"
                                    + " pool can see it; put the annotation on a blocking method, and call that one");
        }

        private Optional<PoolPostProcessor<?>> withPools(String driver) {
            return beans.containsLocalBean(driver)
                            && beans.getBean(driver) instanceof PoolPostProcessor<?> found
                            && !found.names().isEmpty()
                    ? Optional.of(found)
                    : Optional.empty();
        }

        private boolean isA(Class<?> type, String optional) {
            ClassLoader loader = beans.getBeanClassLoader();
            return ClassUtils.isPresent(optional, loader)
                    && ClassUtils.resolveClassName(optional, loader).isAssignableFrom(type);
        }
    }
}
