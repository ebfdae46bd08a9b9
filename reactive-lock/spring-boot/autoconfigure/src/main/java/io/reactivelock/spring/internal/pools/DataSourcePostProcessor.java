package io.reactivelock.spring.internal.pools;

import io.reactivelock.blocking.internal.PoolKeys;
import io.reactivelock.fencing.FencingGuardObserver;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.sql.internal.pools.KnownPools;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.orm.jpa.EntityManagerFactoryInfo;
import org.springframework.util.ClassUtils;

/**
 * Post-processor that fences each physical {@link DataSource}, whether it is a bean or the target of one. Wrappers and
 * routers stay above the fence, so that whoever commits passes it.
 */
@SuppressWarnings("serial") // like its superclass: a post-processor is never serialised
public final class DataSourcePostProcessor extends PoolPostProcessor<DataSource> {
    private static final String JTA = "org.springframework.transaction.jta.JtaTransactionManager";
    private static final String JPA = "org.springframework.orm.jpa.EntityManagerFactoryInfo";
    private static final String TENANTS = "org.hibernate.engine.jdbc.connections.spi.MultiTenantConnectionProvider";

    private final transient LazyGuardObserver observers = new LazyGuardObserver();
    private final transient Supplier<FencingGuardOptions> options;
    private final transient SpringDataSources spring;
    private final transient Map<DataSource, JdbcPoolFence> known = Collections.synchronizedMap(new IdentityHashMap<>());
    private final boolean hasHibernate;
    private transient volatile @Nullable DataSource main;
    private volatile boolean hasTenants;

    public DataSourcePostProcessor(
            ConfigurableListableBeanFactory beans, FencedPools pools, Supplier<FencingGuardOptions> options) {
        super(beans, pools, DataSource.class, "getConnection");
        this.options = () -> options.get().observer(observers);
        this.spring = new SpringDataSources(beans.getBeanClassLoader());
        this.hasHibernate =
                Stream.of(JPA, TENANTS).allMatch(type -> ClassUtils.isPresent(type, beans.getBeanClassLoader()));
    }

    /**
     * The primary bean, with the guard of its database.
     *
     * @param fence the fence on the guard's source, or null if it has none
     */
    public record Main(
            DataSource bean,
            JdbcFencingGuard guard,
            @Nullable PoolFence fence) {}

    /** Makes Spring create the primary bean. Returns empty if no bean is primary. */
    public Optional<Main> main() {
        return names().stream().filter(this::isMain).findAny().map(name -> {
            DataSource bean = beans.getBean(name, DataSource.class);
            DataSource source = behind(spring.prompt(Objects.requireNonNullElse(main, bean)));
            JdbcPoolFence fence = known.get(source);
            return new Main(
                    bean, fence == null ? JdbcFencingGuard.create(source, options.get()) : fence.guard(), fence);
        });
    }

    /** Connects the guards of all pools to the application's observers. */
    public void reportTo(ObjectProvider<FencingGuardObserver> ofApplication) {
        observers.resolve(ofApplication);
    }

    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
        // No method or lambda of this bean may have that type in its signature, because Spring would load it.
        HibernateTenants tenants = hasHibernate && pools.isOn() && Jpa.isFactory(bean) && !hasBean(JTA)
                ? HibernateTenants.of(bean, beans.getBeanClassLoader()).orElse(null)
                : null;
        if (tenants != null) {
            hasTenants = true;
            tenants.install(
                    bean,
                    register(tenants, name + "[tenants]"),
                    (tenant, pool) ->
                            isKnown(pool) ? pool : fence(pool, name + "[" + tenant + "]", PoolFence.Role.OTHER));
        }
        return bean;
    }

    @Override
    protected void noteBean(DataSource bean, String name) {
        if (isMain(name)) {
            main = bean;
        }
    }

    @Override
    protected boolean onlyDelegates(Class<?> type) {
        return spring.defers(type);
    }

    @Override
    protected DataSource fence(DataSource source, String name, PoolFence.Role role) {
        if (hasBean(JTA)) {
            pools.addUnreached(name, PoolState.JTA);
            return source;
        }
        return fence(source, name, role, List.of());
    }

    /**
     * @param above the wrappers around the source; a lease that names the guard of one means the source too
     */
    private DataSource fence(DataSource given, String name, PoolFence.Role role, List<DataSource> above) {
        DataSource source = behind(given);
        boolean defers = spring.defers(source.getClass());
        boolean isDynamic = DynamicRouter.is(source);
        Optional<DataSource> inside =
                defers || isDynamic || spring.hasTargets(source) || KnownPools.hasSingleAddress(source)
                        ? Optional.empty()
                        : spring.deferringInside(source).or(() -> deferringDependency(name));
        if (defers || inside.isPresent()) {
            fenceTargets(inside.orElse(source), name, role, with(above, source));
            return source;
        }
        JdbcPoolFence fence = known.computeIfAbsent(source, first -> register(first, name));
        fence.takeRole(role);
        DataSource proxy = proxy(source, new Lending(fence));
        List<DataSource> keys = with(with(above, source), proxy);
        keys.forEach(key -> PoolKeys.add(source, key));
        if (spring.hasTargets(source)) {
            fence.wraps(() -> fenceTargets(source, fence.name(), fence.role(), keys));
            fenceTargets(source, fence.name(), fence.role(), keys);
        }
        if (isDynamic) {
            // Its targets are often unrelated databases, so the settings for the schema do not apply to them.
            DynamicRouter router = DynamicRouter.of(source);
            fence.routesAndShares(() -> router.followTargets(
                    (key, target) -> fence(target, fence.name() + "[" + key + "]", PoolFence.Role.OTHER, keys),
                    dropped -> forget(behind(dropped), fence.name())));
        }
        return proxy;
    }

    @Override
    protected List<Advisor> leadingAdvisors(DataSource source) {
        return VendorConnections.advisors(Objects.requireNonNull(known.get(source)));
    }

    /** Forgets a former target of a router, unless it has a name of its own. Its proxy still checks each write. */
    private void forget(DataSource pool, String router) {
        JdbcPoolFence fence = known.get(pool);
        if (fence != null && fence.name().startsWith(router + "[")) {
            known.remove(pool);
            pools.remove(fence);
            forgetProxy(pool);
        }
    }

    private JdbcPoolFence register(DataSource source, String name) {
        JdbcPoolFence fence = new JdbcPoolFence(name, source, pools, spring, options);
        pools.add(fence);
        return fence;
    }

    private boolean fenceTargets(DataSource wrapper, String name, PoolFence.Role role, List<DataSource> above) {
        return spring.fenceTargets(
                wrapper, name, role, (target, ownName, ownRole) -> fence(target, ownName, ownRole, above));
    }

    private static List<DataSource> with(List<DataSource> sources, DataSource further) {
        return Stream.concat(sources.stream(), Stream.of(further)).toList();
    }

    /** Finds a deferring bean inside a wrapper that does not unwrap. */
    private Optional<DataSource> deferringDependency(String name) {
        return Stream.of(beans.getDependenciesForBean(name))
                .map(beans::getSingleton)
                .filter(bean -> bean != null && spring.defers(bean.getClass()))
                .map(DataSource.class::cast)
                .findAny();
    }

    private boolean hasBean(String type) {
        ClassLoader loader = beans.getBeanClassLoader();
        return ClassUtils.isPresent(type, loader)
                && beans.getBeanNamesForType(ClassUtils.resolveClassName(type, loader), true, false).length > 0;
    }

    @Override
    public void findOthers() {
        noteOtherBeans();
        if (!pools.isOn()) {
            return;
        }
        spring.fenceUsers(
                beans, (source, name) -> isKnown(source) ? source : fence(source, name, PoolFence.Role.OTHER));
        if (hasBean(JPA)) {
            Jpa.sources(beans).forEach((name, source) -> {
                if (!isKnown(source) && !isKnown(spring.prompt(source))) {
                    pools.addUnreached(name, PoolState.HIDDEN);
                }
            });
        }
        if (hasHibernate) {
            SecondLevelCache.warnIfUsed(beans);
        }
        if (hasHibernate && !hasTenants) { // Hibernate can also find its provider among the beans
            Stream.of(beans.getBeanNamesForType(HibernateTenants.providerType(), true, false))
                    .forEach(name -> pools.addUnreached(name, PoolState.HIDDEN_TENANTS));
        }
    }

    @Override
    public void relatePools() {
        List<JdbcPoolFence> asked = List.copyOf(known.values()).stream()
                .filter(fence -> !fence.access().database().isEmpty())
                .toList();
        for (JdbcPoolFence fence : asked) {
            asked.stream()
                    .filter(other ->
                            other.access().database().equals(fence.access().database()))
                    .forEach(other -> {
                        PoolKeys.add(fence.source(), other.source());
                        PoolKeys.add(fence.source(), proxy(other.source(), new Lending(other)));
                    });
        }
    }

    /** Serves {@code getConnection} of a proxy. */
    private static final class Lending implements MethodInterceptor {
        private final JdbcPoolFence fence;
        private volatile boolean hasLent;

        Lending(JdbcPoolFence fence) {
            this.fence = fence;
        }

        @Override
        public Object invoke(MethodInvocation call) throws SQLException {
            Connection connection = fence.getConnection(call.getArguments());
            if (!hasLent) { // a pool can start with its first connection
                hasLent = true;
                mirror(fence.source(), ((ProxyMethodInvocation) call).getProxy());
            }
            return connection;
        }
    }

    /** A class of its own, so that the JVM loads it only with JPA. */
    private static final class Jpa {
        static boolean isFactory(Object bean) {
            return bean instanceof EntityManagerFactoryInfo;
        }

        static Map<String, DataSource> sources(ListableBeanFactory beans) {
            Map<String, DataSource> sources = new TreeMap<>();
            beans.getBeansOfType(EntityManagerFactoryInfo.class, false, false)
                    .forEach((name, factory) -> Optional.ofNullable(factory.getDataSource())
                            .ifPresent(source -> sources.put(BeanFactoryUtils.transformedBeanName(name), source)));
            return sources;
        }
    }
}
