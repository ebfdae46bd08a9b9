package io.reactivelock.quarkus.internal;

import io.agroal.api.AgroalDataSource;
import io.agroal.api.configuration.AgroalConnectionFactoryConfiguration;
import io.quarkus.arc.ClientProxy;
import io.quarkus.arc.DefaultBean;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.blocking.internal.SharedFences;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.fencing.FencingGuardObserver;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import jakarta.enterprise.inject.Any;
import jakarta.enterprise.inject.Default;
import jakarta.enterprise.inject.Instance;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Singleton;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.sql.DataSource;
import javax.sql.XADataSource;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Fences the JDBC datasources. The <em>primary</em> one belongs to the guard bean, and gets the guard's schema. */
@Singleton
class JdbcDatabase implements GuardedDatabase {
    /** A database of a test, which no other instance can share. Dev Services reach H2's through a local port. */
    private static final Pattern IN_MEMORY = Pattern.compile("jdbc:h2:(tcp://localhost(:\\d+)?/)?mem:");

    private final Instance<DataSource> beans;
    private final Instance<JdbcFencingGuard> guards;
    private final Instance<LibrarySchema> schemas;
    private final Instance<FencingGuardOptions> options;
    private final Instance<FencingGuardObserver> observers;
    private final Settings settings;
    private final LockUsage usage;

    private final List<SecondaryPool> secondaries = new CopyOnWriteArrayList<>();
    private volatile @Nullable JdbcFencingGuard primary;

    JdbcDatabase(
            @Any Instance<DataSource> beans,
            Instance<JdbcFencingGuard> guards,
            Instance<LibrarySchema> schemas,
            Instance<FencingGuardOptions> options,
            Instance<FencingGuardObserver> observers,
            Settings settings,
            LockUsage usage) {
        this.beans = beans;
        this.guards = guards;
        this.schemas = schemas;
        this.options = options;
        this.observers = observers;
        this.settings = settings;
        this.usage = usage;
    }

    @Produces
    @Singleton
    @DefaultBean
    static JdbcFencingGuard guard(
            Instance<DataSource> pools,
            FencingGuardOptions options,
            Settings settings,
            Instance<FencingGuardObserver> observers) {
        DataSource pool = LockBeans.defaultBean(pools, "JdbcFencingGuard needs a default JDBC datasource");
        return JdbcFencingGuard.create(pool, LockBeans.observed(settings.applyTo(options), observers));
    }

    @Override
    public Optional<GuardSchema> prepare() {
        boolean isInjected = usage.injects(JdbcFencingGuard.class);
        if (usage.hasFencedMethod(false) || isInjected) {
            fencePools();
        }
        if (primary == null && !isInjected && (settings.enforcedTables.isEmpty() || !hasGuard())) {
            return Optional.empty();
        }
        schemas.forEach(LibrarySchema::activate);
        JdbcFencingGuard guard = guards.get();
        if (isInMemory(poolOf(guard))) {
            return Optional.of(GuardSchema.IN_MEMORY);
        }
        settings.requireAppliedTo(JdbcFencingGuard.class, guard.options());
        return Optional.of(new GuardSchema(
                offload(guard::verifySchema),
                Publications.requireNone(poolOf(guard), "fencing_guard", settings)
                        .then(offload(guard::createSchema)),
                (table, resource) -> offload(() -> guard.enforce(table, resource))));
    }

    private static Mono<Void> offload(Runnable blocking) {
        return Mono.<Void>fromRunnable(blocking).subscribeOn(Schedulers.boundedElastic());
    }

    /** Returns a client that advances the primary database's fence before the work. */
    BlockingLockClient fenced(BlockingLockClient client) {
        JdbcFencingGuard guard = primary;
        return guard == null ? client : client.guard(guard);
    }

    /**
     * Returns whether the primary pool has an interceptor. Its SQL would begin a transaction ahead of the fence, which
     * could then no longer commit an advance on that connection.
     */
    boolean hasInterceptors() {
        JdbcFencingGuard guard = primary;
        return guard != null
                && poolOf(guard) instanceof AgroalDataSource pool
                && AgroalFence.hasOtherInterceptors(pool);
    }

    /** Returns whether the current thread's statements are checked against its lease of a lock. */
    boolean fences(String lock) {
        JdbcFencingGuard guard = primary;
        Object fence = guard == null ? this : guard.fence();
        return Stream.concat(ThreadLeases.fencedBy(fence).stream(), ThreadLeases.sharedIn(fence).stream())
                .anyMatch(bound -> bound.lease().name().equals(lock));
    }

    /** An application whose only datasource has a name may produce its own guard, or have none. */
    private boolean hasGuard() {
        return Datasource.hasDefault(beans.select(Default.Literal.INSTANCE))
                || guards.getHandle().getBean().getBeanClass() != JdbcDatabase.class;
    }

    @SuppressWarnings("ReferenceEquality") // a pool has no other identity
    private void fencePools() {
        if (usage.hasFencedMethod(false)) {
            Datasource.requireShared(beans, JdbcDatabase::unwrap, settings);
        }
        List<Datasource<DataSource>> all = Datasource.all(beans, JdbcDatabase::unwrap);
        if (all.isEmpty() && usage.hasFencedMethod(false) && Feature.present().contains(Feature.SQL_CLIENT)) {
            throw new IllegalStateException("A blocking @Locked method is fenced only on a JDBC datasource, but none is"
                    + " active. Set quarkus.datasource.jdbc.url, return a Uni, or set fenced = false");
        }
        JdbcFencingGuard guard = hasGuard() ? guards.get() : null;
        for (Datasource<DataSource> datasource : all) {
            AgroalDataSource pool = datasource.isExcluded(settings) ? null : fenceable(datasource);
            if (pool == null) {
                continue;
            }
            if (guard != null && poolOf(guard) == pool) {
                DataSource fenced = guard.dataSource();
                AgroalFence.install(
                        pool, checkout -> fenced.unwrap(SharedFences.class).fenceInGuardsSchema(checkout));
                primary = guard;
            } else {
                JdbcFencingGuard own = JdbcFencingGuard.create(
                        pool, LockBeans.observed(settings.applyToSecondary(options.get()), observers));
                SecondaryPool secondary = new SecondaryPool(datasource, own, this::primariesOf);
                secondaries.add(secondary);
                AgroalFence.install(pool, secondary);
            }
        }
    }

    /** Emits the guards that the replica of a database may follow. */
    private Flux<JdbcFencingGuard> primariesOf(String database) {
        return Mono.fromSupplier(() -> primary)
                .concatWith(Flux.fromIterable(secondaries).concatMap(pool -> pool.guardOf(database)));
    }

    /** Returns null for a pool that stays unfenced, and throws if a locked method could then lose an update. */
    private @Nullable AgroalDataSource fenceable(Datasource<DataSource> datasource) {
        String obstacle = "it is no Agroal pool, and does not unwrap to one";
        if (datasource.pool() instanceof AgroalDataSource pool) {
            Class<?> driver = connections(pool).connectionProviderClass();
            if (isInMemory(pool)) {
                return null;
            }
            if (driver == null || !XADataSource.class.isAssignableFrom(driver)) {
                return pool;
            }
            obstacle = "XA commits without the connection that the guard checks";
        }
        if (usage.hasFencedMethod(false)) {
            throw datasource.invisible(obstacle);
        }
        return null;
    }

    private static boolean isInMemory(DataSource pool) {
        return pool instanceof AgroalDataSource agroal
                && IN_MEMORY.matcher(connections(agroal).jdbcUrl()).lookingAt();
    }

    private static AgroalConnectionFactoryConfiguration connections(AgroalDataSource pool) {
        return pool.getConfiguration().connectionPoolConfiguration().connectionFactoryConfiguration();
    }

    private static DataSource poolOf(JdbcFencingGuard guard) {
        return unwrap(ClientProxy.unwrap((DataSource) guard.fence()));
    }

    /** Looks through wrappers, such as that of OpenTelemetry, which is itself an {@link AgroalDataSource}. */
    private static DataSource unwrap(DataSource bean) {
        try {
            return bean.isWrapperFor(AgroalDataSource.class)
                    ? ClientProxy.unwrap(bean.unwrap(AgroalDataSource.class))
                    : bean;
        } catch (SQLException | UnsupportedOperationException opaque) {
            return bean;
        }
    }
}
