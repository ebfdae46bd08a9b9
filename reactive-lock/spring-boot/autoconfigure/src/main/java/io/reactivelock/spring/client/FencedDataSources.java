package io.reactivelock.spring.client;

import io.reactivelock.fencing.FencingGuardOptions;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.sql.Connection;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AbstractAdvisingBeanPostProcessor;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.StaticMethodMatcherPointcutAdvisor;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.AbstractBeanDefinition;

/**
 * Post-processor that fences the connections of the only or primary {@link DataSource}. Another one may be a replica,
 * or the target of the primary one. The proxy keeps the bean's class, because applications and Boot's metrics use it as
 * a pool.
 */
@SuppressWarnings("serial") // like its superclass: a post-processor is never serialised
final class FencedDataSources extends AbstractAdvisingBeanPostProcessor {
    private final transient ConfigurableListableBeanFactory beans;
    private final transient Supplier<FencingGuardOptions> options;
    final transient LateObservers observers = new LateObservers();
    private transient volatile @Nullable FencedPool pool;

    FencedDataSources(ConfigurableListableBeanFactory beans, Supplier<FencingGuardOptions> options) {
        this.beans = beans;
        this.options = options;
        this.advisor = new StaticMethodMatcherPointcutAdvisor((MethodInterceptor) this::getConnection) {
            @Override
            public boolean matches(Method method, Class<?> type) {
                return method.getName().equals("getConnection") && method.getReturnType() == Connection.class;
            }
        };
        setProxyTargetClass(true);
        setProxyClassLoader(beans.getBeanClassLoader());
    }

    /**
     * @throws StartupException if Spring has created the bean before this post-processor
     */
    FencedPool pool() {
        FencedPool fenced = pool;
        if (fenced == null) {
            throw new StartupException(
                    "The DataSource was created too early, or outside this context, so its writes cannot be fenced.",
                    "Inject an ObjectProvider into the post-processor that needs the DataSource. Or set"
                            + " reactive-lock.fencing.enabled=false, and use JdbcFencingGuard.dataSource() yourself.");
        }
        return fenced;
    }

    private Object getConnection(MethodInvocation call) throws Throwable {
        return pool().fenced((Connection) Objects.requireNonNull(call.proceed()));
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (!(bean instanceof DataSource source) || !isMain(name)) {
            return bean;
        }
        pool = new FencedPool(source, options.get().observer(observers));
        ProxyFactory proxy = prepareProxyFactory(bean, name);
        if (!canExtend(bean.getClass())) {
            proxy.setProxyTargetClass(false);
            evaluateProxyInterfaces(bean.getClass(), proxy);
        }
        proxy.addAdvisor(Objects.requireNonNull(advisor));
        return proxy.getProxy(getProxyClassLoader());
    }

    /** Lets AOT processing generate the proxy's class. */
    @Override
    public Class<?> determineBeanType(Class<?> type, String name) {
        return DataSource.class.isAssignableFrom(type) && canExtend(type) && isMain(name)
                ? super.determineBeanType(type, name)
                : type;
    }

    private static boolean canExtend(Class<?> type) {
        return Modifier.isPublic(type.getModifiers()) && !Modifier.isFinal(type.getModifiers()) && !type.isInterface();
    }

    /** Chooses as injection does, which cannot be asked while the bean is in creation. */
    private boolean isMain(String name) {
        List<String> names = Stream.of(beans.getBeanNamesForType(DataSource.class, true, false))
                .toList();
        names = preferring(names, BeanDefinition::isAutowireCandidate);
        names = preferring(names, bean -> !(bean instanceof AbstractBeanDefinition own) || own.isDefaultCandidate());
        names = preferring(names, BeanDefinition::isPrimary);
        names = preferring(names, bean -> !bean.isFallback());
        return names.equals(List.of(name));
    }

    private List<String> preferring(List<String> names, Predicate<BeanDefinition> property) {
        List<String> preferred = names.stream()
                .filter(name ->
                        beans.containsBeanDefinition(name) && property.test(beans.getMergedBeanDefinition(name)))
                .toList();
        return preferred.isEmpty() ? names : preferred;
    }
}
