package io.reactivelock.spring.client;

import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.spring.internal.FencingPolicy;
import io.reactivelock.spring.internal.LockUse;
import io.reactivelock.spring.internal.StartupException;
import io.reactivelock.spring.internal.databases.LibraryConnectionFactories;
import io.reactivelock.spring.internal.databases.SqlDatabase;
import io.reactivelock.spring.internal.pools.InMemoryDatabases;
import io.reactivelock.spring.internal.pools.SchemaCalls;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.sql.init.dependency.AbstractBeansOfTypeDatabaseInitializerDetector;
import org.springframework.boot.sql.init.dependency.AbstractBeansOfTypeDependsOnDatabaseInitializationDetector;
import org.springframework.core.Ordered;
import org.springframework.util.function.SingletonSupplier;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** The guard of the primary {@link ConnectionFactory}. It is the last database initializer; see {@link Detector}. */
final class PrimaryR2dbcGuard extends PrimaryGuard implements InitializingBean {
    private static final String GUARD_BEAN = "reactiveLockFencingGuard";

    private final ConnectionFactory pool;

    /** Lazy, because a mock, or a router without a default target, has no metadata. */
    private final Supplier<Optional<StartupException>> unavailableReason;

    private final boolean isExcluded;
    private final FencingGuardOptions options;

    /** Has no observers, because they count only the application's own work. */
    private final Supplier<R2dbcFencingGuard> unobserved;

    PrimaryR2dbcGuard(
            ConfigurableListableBeanFactory beans, ConnectionFactory primary, FencingGuardProperties properties) {
        super(beans, properties);
        this.pool = LibraryConnectionFactories.forGuard(primary);
        this.unavailableReason = SingletonSupplier.of(() -> SqlDatabase.whyNoGuard(pool, beans.getBeanClassLoader()));
        this.options = properties.options();
        this.unobserved = SingletonSupplier.of(() -> R2dbcFencingGuard.create(pool, options));
        // Every other pool needs this guard too, because it sees only leases whose fence has advanced.
        this.isExcluded = Stream.of(beans.getBeanNamesForType(ConnectionFactory.class, true, false))
                .allMatch(name -> FencingPolicy.excludes(beans, name));
    }

    /** Other beans may use the enforced tables, or the application's own guard, in their initializers. */
    @Override
    public void afterPropertiesSet() {
        enforceTables();
        if (hasOwnSqlGuard()) {
            prepare();
        }
    }

    private boolean hasOwnSqlGuard() {
        return Stream.of(beans.getBeanNamesForType(R2dbcFencingGuard.class, true, false))
                .anyMatch(name -> !LockUse.definer(beans, name).equals(FencingGuardAutoConfiguration.class.getName()));
    }

    /** An application whose guards are all for other stores needs no schema, unless it injects this guard. */
    @Override
    boolean isNeeded() {
        return beans.containsBean(PRIMARY_GUARD) ? super.isNeeded() : hasOwnSqlGuard();
    }

    /** Emits the guard of the annotated methods, or completes empty if no pool has to see their leases. */
    Mono<FencingGuard> forMethods() {
        return Mono.defer(SingletonSupplier.of(this::chooseGuard)::obtain);
    }

    private Mono<FencingGuard> chooseGuard() {
        boolean isOnlyPoolInMemory =
                isInMemory() && beans.getBeanNamesForType(ConnectionFactory.class, true, false).length == 1;
        return whyUnavailable().isEmpty()
                        || isExcluded
                        || isOnlyPoolInMemory
                        || FencingPolicy.toleratesMissingGuard(beans)
                ? whenSetUp()
                : Mono.just(new PoolsOnlyGuard(options));
    }

    /** Creates the guard bean. */
    R2dbcFencingGuard create(FencingGuardOptions observed) {
        require();
        return R2dbcFencingGuard.create(pool, observed);
    }

    /** Spring may have to create the bean, which can block. */
    @Override
    Mono<FencingGuard> guard() {
        Mono<FencingGuard> bean = Mono.fromSupplier(() -> beans.getBean(GUARD_BEAN, FencingGuard.class));
        return beans.containsSingleton(GUARD_BEAN) ? bean : bean.subscribeOn(Schedulers.boundedElastic());
    }

    @Override
    public Optional<StartupException> whyUnavailable() {
        return unavailableReason.get();
    }

    @Override
    Object pool() {
        return pool;
    }

    @Override
    boolean isExcluded() {
        return isExcluded;
    }

    @Override
    boolean isInMemory() {
        return InMemoryDatabases.isBehind(pool);
    }

    /** The first guard of a JVM blocks while it reads its SQL. */
    @Override
    SchemaCalls schema() {
        return SchemaCalls.ofR2dbc(Mono.fromSupplier(unobserved).subscribeOn(Schedulers.boundedElastic()));
    }

    /**
     * Detector that initializes this bean after all other database initializers. The enforced tables exist by then, and
     * migration tools have seen the database unchanged.
     */
    static final class Detector extends AbstractBeansOfTypeDatabaseInitializerDetector {
        @Override
        protected Set<Class<?>> getDatabaseInitializerBeanTypes() {
            return Set.of(PrimaryR2dbcGuard.class);
        }

        @Override
        public int getOrder() {
            return Ordered.LOWEST_PRECEDENCE;
        }
    }

    /** Detector that delays each guard until the database is initialized. */
    static final class GuardDetector extends AbstractBeansOfTypeDependsOnDatabaseInitializationDetector {
        @Override
        protected Set<Class<?>> getDependsOnDatabaseInitializationBeanTypes() {
            return Set.of(R2dbcFencingGuard.class);
        }
    }
}
