package io.reactivelock.spring.internal.pools;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.util.Map;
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
 * Fences the connections of Hibernate's {@link MultiTenantConnectionProvider}. If the provider only selects a pool,
 * that pool is fenced. Otherwise this class adapts it to a routing {@code DataSource} with unknown targets, and the
 * provider still prepares and releases each connection. Loaded only with Hibernate and spring-orm. Thread-safe.
 */
final class HibernateTenants extends AbstractDataSource implements JdbcRouterFence.Router {
    private static final String SETTING = "hibernate.multi_tenant_connection_provider";

    /** The tenant for which this thread is checking out a connection. */
    private static final ThreadLocal<@Nullable Object> TENANT = new ThreadLocal<>();

    private final MultiTenantConnectionProvider<Object> provider;
    private final @Nullable Method selection;
    private final Map<Object, Target> targets = new ConcurrentHashMap<>();

    /** The first pool that was selected for a tenant, and its fenced replacement. */
    private record Target(Object pool, DataSource fenced) {}

    private HibernateTenants(MultiTenantConnectionProvider<Object> provider) {
        this.provider = provider;
        Class<?> selecting = AbstractDataSourceBasedMultiTenantConnectionProviderImpl.class;
        Method checkout = ClassUtils.getMethod(provider.getClass(), "getConnection", Object.class);
        this.selection = checkout.getDeclaringClass() == selecting
                ? ReflectionUtils.findMethod(selecting, "selectDataSource", Object.class)
                : null;
        if (selection != null) {
            ReflectionUtils.makeAccessible(selection);
        }
    }

    /** Adapts the provider of an uninitialised entity manager factory. Returns empty if the bean has none. */
    @SuppressWarnings("unchecked") // Hibernate passes the tenants of the application's own resolver
    static Optional<HibernateTenants> of(Object bean, @Nullable ClassLoader loader) {
        return bean instanceof AbstractEntityManagerFactoryBean factory
                        && instance(factory.getJpaPropertyMap().get(SETTING), loader)
                                instanceof MultiTenantConnectionProvider<?> provider
                ? Optional.of(new HibernateTenants((MultiTenantConnectionProvider<Object>) provider))
                : Optional.empty();
    }

    /**
     * Replaces the factory's provider with a proxy that returns fenced connections.
     *
     * @param fence the fence on this adapter
     * @param fencePool takes a tenant and its pool, and returns the pool's replacement
     */
    void install(Object factory, JdbcPoolFence fence, BiFunction<Object, DataSource, DataSource> fencePool) {
        MethodInterceptor checkout = call -> {
            Object tenant = call.getArguments()[0];
            return tenant == null ? call.proceed() : getConnection(tenant, fence, fencePool);
        };
        ProxyFactory proxy = new ProxyFactory(provider);
        proxy.addAdvisor(new StaticMethodMatcherPointcutAdvisor(checkout) {
            @Override
            public boolean matches(Method method, Class<?> target) {
                return isTenantCheckout(AopUtils.getMostSpecificMethod(method, target), target);
            }
        });
        ((AbstractEntityManagerFactoryBean) factory).getJpaPropertyMap().put(SETTING, create(proxy));
    }

    /** Also matches the default {@code getReadOnlyConnection}, whose self-invocation would bypass the proxy. */
    private static boolean isTenantCheckout(Method method, Class<?> target) {
        Method checkout = ClassUtils.getMethod(MultiTenantConnectionProvider.class, "getConnection", Object.class);
        return method.equals(AopUtils.getMostSpecificMethod(checkout, target))
                || (method.getName().equals("getReadOnlyConnection")
                        && method.getDeclaringClass() == MultiTenantConnectionProvider.class);
    }

    /**
     * Creates a class-based proxy if possible, because applications look their provider up in Hibernate's registry and
     * cast it. A final method rules that out: it would run on the proxy, whose fields are empty.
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
            Object tenant, JdbcPoolFence fence, BiFunction<Object, DataSource, DataSource> fencePool)
            throws SQLException {
        if (selection != null && ReflectionUtils.invokeMethod(selection, provider, tenant) instanceof DataSource pool) {
            Target first = targets.computeIfAbsent(tenant, key -> new Target(pool, fencePool.apply(key, pool)));
            if (first.pool() == pool) { // a provider that creates a data source per call would leak fences
                return first.fenced().getConnection();
            }
        }
        TENANT.set(tenant);
        try {
            return fence.getConnection(new Object[0]);
        } finally {
            TENANT.remove();
        }
    }

    /** Resolves a setting that is an instance, a class or a class name. Hibernate itself reports an unknown name. */
    private static @Nullable Object instance(@Nullable Object setting, @Nullable ClassLoader loader) {
        Object type = setting instanceof String name && ClassUtils.isPresent(name, loader)
                ? ClassUtils.resolveClassName(name, loader)
                : setting;
        return type instanceof Class<?> known && ClassUtils.hasConstructor(known)
                ? BeanUtils.instantiateClass(known)
                : type;
    }

    @Override
    public boolean fenceTargets(PoolFence routerFence) {
        return false; // a provider does not list its pools
    }

    @Override
    public String tenant() {
        return String.valueOf(TENANT.get());
    }

    static Class<?> providerType() {
        return MultiTenantConnectionProvider.class;
    }

    /**
     * Returns a connection for the current tenant, which Hibernate releases through the provider. Without a tenant the
     * caller is the guard, which only calls {@code close()}, so that call must release the connection.
     */
    @Override
    public Connection getConnection() throws SQLException {
        Object tenant = TENANT.get();
        return tenant != null ? provider.getConnection(tenant) : releasedByClose(provider.getAnyConnection());
    }

    @Override
    public Connection getConnection(String user, String password) throws SQLException {
        throw new SQLFeatureNotSupportedException("the tenant connection provider chooses the credentials");
    }

    private Connection releasedByClose(Connection any) {
        InvocationHandler calls = (self, method, arguments) -> {
            if (method.getName().equals("close")) {
                provider.releaseAnyConnection(any);
                return null;
            }
            return AopUtils.invokeJoinpointUsingReflection(any, method, arguments);
        };
        return (Connection)
                Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {Connection.class}, calls);
    }
}
