package io.reactivelock.spring.internal.pools;

import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.AbstractAdvisingBeanPostProcessor;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.StaticMethodMatcherPointcutAdvisor;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Creates the proxies of one type of pool. A proxy extends its pool's class, because applications and Spring Boot's
 * metrics depend on that class. Spring's transaction management treats the proxy and the pool as the same resource.
 * This class is no bean: it only inherits the configuration of proxies, and the generation of their classes for AOT.
 *
 * @param <S> the type of a connection source: {@code DataSource} or {@code ConnectionFactory}
 */
@SuppressWarnings("serial") // like its superclass, it is never serialised
final class PoolProxies<S> extends AbstractAdvisingBeanPostProcessor {
    private static final Logger LOG = Loggers.getLogger(FencedPools.NAME);

    private final Class<S> type;
    private final String checkoutMethod;
    private final transient List<Class<?>> interfaces;

    /** The proxy of each source. */
    private final transient Map<S, S> proxies = identityMap();

    /**
     * @param checkoutMethod the name of the method that returns a connection
     * @param interfaces the interfaces that are added to each proxy; their methods return the proxy's target
     */
    PoolProxies(Class<S> type, String checkoutMethod, List<Class<?>> interfaces, @Nullable ClassLoader loader) {
        this.type = type;
        this.checkoutMethod = checkoutMethod;
        this.interfaces = interfaces;
        this.advisor = advisor(MethodInvocation::proceed, MethodInvocation::proceed);
        setProxyTargetClass(true);
        setProxyClassLoader(loader);
    }

    @Override
    protected boolean isEligible(Class<?> candidate) {
        return type.isAssignableFrom(candidate) && canExtend(candidate);
    }

    @Override
    protected void customizeProxyFactory(ProxyFactory proxy) {
        interfaces.forEach(proxy::addInterface);
    }

    /**
     * Returns the proxy of a source, creating it on the first call.
     *
     * @param checkout intercepts the method that returns a connection
     * @param leading the advisors that run before that interceptor
     */
    S of(S source, MethodInterceptor checkout, Supplier<List<Advisor>> leading) {
        return proxies.computeIfAbsent(source, first -> {
            ProxyFactory proxy = new ProxyFactory();
            proxy.copyFrom(this);
            proxy.setTarget(source);
            if (!canExtend(source.getClass())) {
                proxy.setProxyTargetClass(false);
                evaluateProxyInterfaces(source.getClass(), proxy);
            }
            proxy.addAdvisors(leading.get());
            proxy.addAdvisor(advisor(checkout, call -> canUnwrapTo(source, call.getArguments()) ? source : null));
            customizeProxyFactory(proxy);
            S created = type.cast(proxy.getProxy(getProxyClassLoader()));
            copyFields(source, created);
            return created;
        });
    }

    void forget(S source) {
        proxies.remove(source);
    }

    /** Returns whether an unwrap call may return the source: it has no argument, or requests a matching class. */
    private static boolean canUnwrapTo(Object source, @Nullable Object[] arguments) {
        return arguments.length == 0 || (arguments[0] instanceof Class<?> wanted && wanted.isInstance(source));
    }

    /** Returns the target of a {@link PoolProxy}, or the argument if it is not one. */
    S unwrap(S source) {
        return source instanceof PoolProxy proxy ? type.cast(proxy.getWrappedObject()) : source;
    }

    /** Intercepts the checkout method, and the methods of {@link #interfaces} that the pool does not implement. */
    private Advisor advisor(MethodInterceptor checkout, MethodInterceptor unwrap) {
        MethodInterceptor advice =
                call -> (call.getMethod().getName().equals(checkoutMethod) ? checkout : unwrap).invoke(call);
        return new StaticMethodMatcherPointcutAdvisor(advice) {
            @Override
            public boolean matches(Method method, Class<?> target) {
                Class<?> owner = method.getDeclaringClass();
                return (method.getName().equals(checkoutMethod) && ClassUtils.hasMethod(type, method))
                        || (interfaces.stream().anyMatch(owner::isAssignableFrom) && !owner.isAssignableFrom(target));
            }
        };
    }

    /**
     * Copies a pool's fields to its CGLIB proxy, whose own fields are empty. Spring Boot's metrics read a HikariCP
     * field directly, and final methods run on the proxy itself.
     */
    static void copyFields(Object source, Object proxy) {
        if (source.getClass().isInstance(proxy) && !AopUtils.isAopProxy(source)) {
            try {
                ReflectionUtils.shallowCopyFieldState(source, proxy);
            } catch (InaccessibleObjectException e) {
                LOG.debug("The pool's module is not open, so Boot's metrics cannot read its fields either", e);
            }
        }
    }

    static <K, V> Map<K, V> identityMap() {
        return Collections.synchronizedMap(new IdentityHashMap<>());
    }

    boolean canExtend(Class<?> source) {
        Method checkout = ReflectionUtils.findMethod(source, checkoutMethod);
        return !source.isInterface()
                && !Modifier.isFinal(source.getModifiers())
                && !Modifier.isPrivate(source.getModifiers())
                && (checkout == null || !Modifier.isFinal(checkout.getModifiers()));
    }
}
