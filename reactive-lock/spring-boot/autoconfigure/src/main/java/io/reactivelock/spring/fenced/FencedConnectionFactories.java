package io.reactivelock.spring.fenced;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.fencing.r2dbc.internal.CheckedConnections;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.springframework.aop.framework.AbstractAdvisingBeanPostProcessor;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.StaticMethodMatcherPointcutAdvisor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.r2dbc.connection.DelegatingConnectionFactory;
import org.springframework.transaction.reactive.TransactionContext;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Post-processor that makes each {@link ConnectionFactory} bean check the fenced leases of its borrowers. The proxy
 * keeps the bean's class, because applications and Boot's metrics use it as a pool. (E23)
 */
@SuppressWarnings("serial") // like its superclass: a post-processor is never serialised
final class FencedConnectionFactories extends AbstractAdvisingBeanPostProcessor {
    private static final Logger LOG = Loggers.getLogger(FencedConnectionFactories.class);

    private final transient ConfigurableListableBeanFactory beans;
    private final transient Map<Object, CheckedConnections> checked = new ConcurrentHashMap<>();

    FencedConnectionFactories(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
        this.advisor = new StaticMethodMatcherPointcutAdvisor((MethodInterceptor) this::create) {
            @Override
            public boolean matches(Method method, Class<?> type) {
                return method.getName().equals("create") && method.getParameterCount() == 0;
            }
        };
        setProxyTargetClass(true);
        setProxyClassLoader(beans.getBeanClassLoader());
    }

    /** Spring's delegating factories pass the request on to another bean. */
    @Override
    protected boolean isEligible(Class<?> type) {
        return ConnectionFactory.class.isAssignableFrom(type)
                && !DelegatingConnectionFactory.class.isAssignableFrom(type);
    }

    /** No proxy can extend a final class, so such a bean must be declared by an interface. */
    @Override
    protected boolean isEligible(Object bean, String name) {
        if (!isEligible(bean.getClass())) {
            return false;
        }
        Class<?> declared = beans.containsBeanDefinition(name)
                ? beans.getMergedBeanDefinition(name).getResolvableType().toClass()
                : Object.class;
        if (Modifier.isFinal(declared.getModifiers())) {
            LOG.warn(
                    "Bean '{}' is declared with the final class {}, so writes through it are not fenced by default."
                            + " Declare it as a ConnectionFactory",
                    name,
                    declared.getSimpleName());
            return false;
        }
        return true;
    }

    @Override
    public Class<?> determineBeanType(Class<?> type, String name) {
        return type.isInterface() || Modifier.isFinal(type.getModifiers()) ? type : super.determineBeanType(type, name);
    }

    @Override
    protected ProxyFactory prepareProxyFactory(Object bean, String name) {
        ProxyFactory proxy = super.prepareProxyFactory(bean, name);
        proxy.setProxyTargetClass(!Modifier.isFinal(bean.getClass().getModifiers()));
        connections(bean);
        return proxy;
    }

    private @Nullable Object create(MethodInvocation call) throws Throwable {
        @SuppressWarnings("unchecked") // the contract of ConnectionFactory
        Publisher<? extends Connection> request =
                (Publisher<? extends Connection>) Objects.requireNonNull(call.proceed());
        Mono<Connection> connection =
                connections(Objects.requireNonNull(call.getThis())).create(request);
        return call.getMethod().getReturnType() == Flux.class ? connection.flux() : connection;
    }

    /** Spring can lose a connection that it has borrowed in the context of a transaction. */
    private CheckedConnections connections(Object factory) {
        return checked.computeIfAbsent(
                factory,
                first -> new CheckedConnections(
                        (ConnectionFactory) factory, context -> context.getOrDefault(TransactionContext.class, null)));
    }
}
