package io.reactivelock.spring.internal.pools;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.hibernate.engine.jdbc.connections.spi.AbstractDataSourceBasedMultiTenantConnectionProviderImpl;
import org.hibernate.engine.jdbc.connections.spi.MultiTenantConnectionProvider;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopConfigException;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.StaticMethodMatcherPointcutAdvisor;
import org.springframework.beans.BeanUtils;
import org.springframework.jdbc.datasource.AbstractDataSource;
import org.springframework.orm.jpa.AbstractEntityManagerFactoryBean;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Hibernate's provider of the tenants' connections. If it only selects a pool, that pool is fenced. Any other provider
 * is a router whose targets nobody can list, and still prepares and releases each connection. Loaded only with
 * Hibernate and spring-orm. Thread-safe.
 */
final class HibernateTenants extends AbstractDataSource {
    private static final String SETTING = "hibernate.multi_tenant_connection_provider";

    /** The tenant of the running loan. */
    private static final ThreadLocal<@Nullable Object> TENANT = new ThreadLocal<>();

    private final MultiTenantConnectionProvider<Object> provider;
    private final @Nullable Method selection;
    private final Map<Object, Target> targets = new ConcurrentHashMap<>();

    /** The first pool of a tenant, and the object to use in its place. */
    private record Target(Object pool, DataSource fenced) {}

    private HibernateTenants(MultiTenantConnectionProvider<Object> provider) {
        this.provider = provider;
        Class<?> selecting = AbstractDataSourceBasedMultiTenantConnectionProviderImpl.class;
        Method lending = ClassUtils.getMethod(provider.getClass(), "getConnection", Object.class);
        this.selection = lending.getDeclaringClass() == selecting
                ? ReflectionUtils.findMethod(selecting, "selectDataSource", Object.class)
                : null;
        if (selection != null) {
            ReflectionUtils.makeAccessible(selection);
        }
    }

    /** Returns the provider of a factory that is about to start, and empty for any other bean. */
    @SuppressWarnings("unchecked") // Hibernate passes the tenants of the application's own resolver
    static Optional<HibernateTenants> of(Object bean, @Nullable ClassLoader loader) {
        return bean instanceof AbstractEntityManagerFactoryBean factory
                        && instance(factory.getJpaPropertyMap().get(SETTING), loader)
                                instanceof MultiTenantConnectionProvider<?> provider
                ? Optional.of(new HibernateTenants((MultiTenantConnectionProvider<Object>) provider))
                : Optional.empty();
    }

    /**
     * Gives the factory a provider that lends through fences.
     *
     * @param own the fence on this source
     * @param fencePool gets a tenant and its pool, and returns the object to use in the place of that pool
     */
    void install(Object factory, JdbcPoolFence own, BiFunction<Object, DataSource, DataSource> fencePool) {
        own.lendsAlone(() -> String.valueOf(TENANT.get()));
        MethodInterceptor lending = call -> {
            Object wanted = call.getArguments()[0];
            return wanted == null ? call.proceed() : getConnection(wanted, own, fencePool);
        };
        ProxyFactory proxy = new ProxyFactory(provider);
        proxy.addAdvisor(new StaticMethodMatcherPointcutAdvisor(lending) {
            @Override
            public boolean matches(Method method, Class<?> target) {
                return lendsForTenant(AopUtils.getMostSpecificMethod(method, target), target);
            }
        });
        ((AbstractEntityManagerFactoryBean) factory).getJpaPropertyMap().put(SETTING, create(proxy));
    }

    /** Hibernate's default for a read-only session calls the provider's own method, past the proxy. */
    private static boolean lendsForTenant(Method method, Class<?> target) {
        Method lending = ClassUtils.getMethod(MultiTenantConnectionProvider.class, "getConnection", Object.class);
        return method.equals(AopUtils.getMostSpecificMethod(lending, target))
                || (method.getName().equals("getReadOnlyConnection")
                        && method.getDeclaringClass() == MultiTenantConnectionProvider.class);
    }

    /**
     * Applications take their provider from Hibernate's registry and cast it, so the proxy keeps its class if it can. A
     * final method would run on the proxy itself, without the provider's fields.
     */
    private Object create(ProxyFactory proxy) {
        Class<?> type = provider.getClass();
        proxy.setProxyTargetClass(Stream.of(ClassUtils.getUserClass(type).getMethods())
                .noneMatch(method -> Modifier.isFinal(method.getModifiers())
                        && !Modifier.isStatic(method.getModifiers())
                        && method.getDeclaringClass() != Object.class));
        try {
            return proxy.getProxy(type.getClassLoader());
        } catch (AopConfigException cannotExtend) {
            proxy.setProxyTargetClass(false);
            return proxy.getProxy(type.getClassLoader());
        }
    }

    private Connection getConnection(
            Object wanted, JdbcPoolFence own, BiFunction<Object, DataSource, DataSource> fencePool)
            throws SQLException {
        if (selection != null && ReflectionUtils.invokeMethod(selection, provider, wanted) instanceof DataSource pool) {
            Target first = targets.computeIfAbsent(wanted, key -> new Target(pool, fencePool.apply(key, pool)));
            if (first.pool() == pool) { // a provider may create a source for each call, and each fence would stay
                return first.fenced().getConnection();
            }
        }
        TENANT.set(wanted);
        try {
            return own.getConnection(new Object[0]);
        } finally {
            TENANT.remove();
        }
    }

    /** The setting can also be a class or its name. Hibernate itself reports a name that does not exist. */
    private static @Nullable Object instance(@Nullable Object setting, @Nullable ClassLoader loader) {
        Object type = setting instanceof String name && ClassUtils.isPresent(name, loader)
                ? ClassUtils.resolveClassName(name, loader)
                : setting;
        return type instanceof Class<?> known && ClassUtils.hasConstructor(known)
                ? BeanUtils.instantiateClass(known)
                : type;
    }

    static Class<?> providerType() {
        return MultiTenantConnectionProvider.class;
    }

    /** Hibernate releases a tenant's connection through the provider. The guard only closes its own. */
    @Override
    public Connection getConnection() throws SQLException {
        Object wanted = TENANT.get();
        return wanted != null ? provider.getConnection(wanted) : releasedByClose(provider.getAnyConnection());
    }

    @Override
    public Connection getConnection(String user, String password) throws SQLException {
        throw new SQLFeatureNotSupportedException("the provider of the tenants chooses the login");
    }

    private Connection releasedByClose(Connection any) {
        InvocationHandler calls = (self, method, arguments) -> {
            if (method.getName().equals("close")) {
                provider.releaseAnyConnection(any);
                return null;
            }
            return invoke(any, method, arguments);
        };
        return (Connection)
                Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {Connection.class}, calls);
    }

    private static @Nullable Object invoke(Connection target, Method method, Object @Nullable [] arguments)
            throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            throw Objects.requireNonNullElse(e.getCause(), e);
        }
    }
}
