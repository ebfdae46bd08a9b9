package io.reactivelock.spring.client;

import io.reactivelock.blocking.internal.PoolKeys;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.spring.internal.FencedPools;
import io.reactivelock.spring.internal.Pool;
import io.reactivelock.spring.internal.PoolProxies;
import io.reactivelock.spring.internal.PoolState;
import io.reactivelock.sql.internal.pools.PlainSources;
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
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.orm.jpa.EntityManagerFactoryInfo;
import org.springframework.util.ClassUtils;

/**
 * Post-processor that fences each physical {@link DataSource}, whether it is a bean or the target of one. Wrappers and
 * routers stay above the fence, so that whoever commits passes it.
 */
@SuppressWarnings("serial") // like its superclass: a post-processor is never serialised
final class FencedDataSources extends PoolProxies<DataSource> {
    private static final String JTA = "org.springframework.transaction.jta.JtaTransactionManager";
    private static final String JPA = "org.springframework.orm.jpa.EntityManagerFactoryInfo";

    final transient LateObservers observers = new LateObservers();

    private final transient Supplier<FencingGuardOptions> options;
    private final transient SpringSources spring;
    private final transient Map<DataSource, SourcePool> known = Collections.synchronizedMap(new IdentityHashMap<>());
    private transient volatile @Nullable DataSource main;

    FencedDataSources(ConfigurableListableBeanFactory beans, FencedPools pools, Supplier<FencingGuardOptions> options) {
        super(beans, pools, DataSource.class, "getConnection");
        this.options = () -> options.get().observer(observers);
        this.spring = new SpringSources(beans.getBeanClassLoader());
    }

    /** Makes Spring create the primary bean, and returns the guard of its database. */
    GuardOfPool main() {
        String name = names().stream().filter(this::isMain).findAny().orElse(null);
        if (name == null) {
            return GuardOfPool.without(new StartupException(
                    "None of the DataSource beans " + names() + " is primary, so the guard has no database.",
                    "Mark the DataSource that your locked code writes to as @Primary."));
        }
        DataSource bean = beans.getBean(name, DataSource.class);
        DataSource source = behind(spring.prompt(Objects.requireNonNullElse(main, bean)));
        SourcePool pool = known.get(source);
        return new GuardOfPool(
                bean, pool == null ? JdbcFencingGuard.create(source, options.get()) : pool.guard(), pool);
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
    protected DataSource fence(DataSource source, String name, Pool.Role role) {
        if (hasBean(JTA)) {
            pools.addUnreached(name, PoolState.JTA);
            return source;
        }
        return fence(source, name, role, List.of());
    }

    /**
     * @param above the wrappers around the source; a lease that names the guard of one means the source too
     */
    private DataSource fence(DataSource given, String name, Pool.Role role, List<DataSource> above) {
        DataSource source = behind(given);
        boolean defers = spring.defers(source.getClass());
        Optional<DataSource> inside = defers || spring.hasTargets(source) || PlainSources.includes(source)
                ? Optional.empty()
                : spring.deferringInside(source).or(() -> deferringDependency(name));
        if (defers || inside.isPresent()) {
            fenceTargets(inside.orElse(source), name, role, with(above, source));
            return source;
        }
        SourcePool pool = known.computeIfAbsent(source, first -> register(first, name));
        pool.takeRole(role);
        DataSource proxy = proxy(source, new Lending(pool));
        List<DataSource> keys = with(with(above, source), proxy);
        keys.forEach(key -> PoolKeys.add(source, key));
        if (spring.hasTargets(source)) {
            pool.wraps(() -> fenceTargets(source, pool.name(), pool.role(), keys));
            fenceTargets(source, pool.name(), pool.role(), keys);
        }
        return proxy;
    }

    private SourcePool register(DataSource source, String name) {
        SourcePool pool = new SourcePool(name, source, pools, spring, options);
        pools.add(pool);
        return pool;
    }

    private boolean fenceTargets(DataSource wrapper, String name, Pool.Role role, List<DataSource> above) {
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
        noteEarlyBeans();
        if (!pools.isOn()) {
            return;
        }
        spring.fenceUsers(beans, (source, name) -> isKnown(source) ? source : fence(source, name, Pool.Role.OTHER));
        if (hasBean(JPA)) {
            Jpa.sources(beans).forEach((name, source) -> {
                if (!isKnown(source) && !isKnown(spring.prompt(source))) {
                    pools.addUnreached(name, PoolState.HIDDEN);
                }
            });
        }
    }

    @Override
    public void relatePools() {
        List<SourcePool> asked = List.copyOf(known.values()).stream()
                .filter(pool -> !pool.survey().database().isEmpty())
                .toList();
        for (SourcePool pool : asked) {
            asked.stream()
                    .filter(other ->
                            other.survey().database().equals(pool.survey().database()))
                    .forEach(other -> {
                        PoolKeys.add(pool.source(), other.source());
                        PoolKeys.add(pool.source(), proxy(other.source(), new Lending(other)));
                    });
        }
    }

    /** Serves {@code getConnection} of a proxy. */
    private static final class Lending implements MethodInterceptor {
        private final SourcePool pool;
        private volatile boolean hasLent;

        Lending(SourcePool pool) {
            this.pool = pool;
        }

        @Override
        public Object invoke(MethodInvocation call) throws SQLException {
            Connection connection = pool.lend(call.getArguments());
            if (!hasLent) { // a pool can start with its first connection
                hasLent = true;
                mirror(pool.source(), ((ProxyMethodInvocation) call).getProxy());
            }
            return connection;
        }
    }

    /** A class of its own, so that the JVM loads it only with JPA. */
    private static final class Jpa {
        static Map<String, DataSource> sources(ListableBeanFactory beans) {
            Map<String, DataSource> sources = new TreeMap<>();
            beans.getBeansOfType(EntityManagerFactoryInfo.class, false, false)
                    .forEach((name, factory) -> Optional.ofNullable(factory.getDataSource())
                            .ifPresent(source -> sources.put(BeanFactoryUtils.transformedBeanName(name), source)));
            return sources;
        }
    }
}
