package io.reactivelock.spring.client;

import io.reactivelock.fencing.FencingGuardOptions;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.function.Supplier;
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
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Post-processor that fences the connections of the only or primary {@link DataSource}. Another one may be a replica,
 * or the target of the primary one. The proxy keeps the bean's class, because applications and Boot's metrics use it as
 * a pool.
 */
@SuppressWarnings("serial") // like its superclass: a post-processor is never serialised
final class FencedDataSources extends AbstractAdvisingBeanPostProcessor {
    private static final Logger LOG = Loggers.getLogger(FencedDataSources.class);

    private final transient ConfigurableListableBeanFactory beans;
    private final transient Supplier<FencingGuardOptions> options;
    final transient LateObservers observers = new LateObservers();
    private transient volatile @Nullable GuardOfPool pool;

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
     * Makes Spring create the main pool, and names the others.
     *
     * @throws StartupException if no pool is the main one
     */
    GuardOfPool create() {
        List<String> others = new ArrayList<>(names());
        String main = others.stream()
                .filter(this::isMain)
                .findAny()
                .orElseThrow(
                        () -> new StartupException(
                                "None of the DataSource beans " + names()
                                        + " is primary, so no writes would be fenced.",
                                "Mark the DataSource that your locked code writes to as @Primary. Or set"
                                        + " reactive-lock.fencing.enabled=false, and use JdbcFencingGuard.dataSource() yourself."));
        beans.getBean(main);
        others.remove(main);
        if (!others.isEmpty()) {
            LOG.warn(
                    "Only the DataSource '{}' is fenced, and not {}. Wrap one that locked code writes to directly in"
                            + " JdbcFencingGuard.dataSource().",
                    main,
                    others);
        }
        return pool();
    }

    /**
     * @throws StartupException if Spring has created the bean before this post-processor
     */
    private GuardOfPool pool() {
        GuardOfPool fenced = pool;
        if (fenced == null) {
            throw new StartupException(
                    "The DataSource was created too early, or outside this context, so its writes cannot be fenced.",
                    "Inject an ObjectProvider into the post-processor that needs the DataSource. Or set"
                            + " reactive-lock.fencing.enabled=false, and use JdbcFencingGuard.dataSource() yourself.");
        }
        return fenced;
    }

    private Object getConnection(MethodInvocation call) throws Throwable {
        DataSource fenced = call.getArguments().length == 0 ? pool().fencedPool() : null;
        return fenced != null
                ? fenced.getConnection()
                : pool().fenced((Connection) Objects.requireNonNull(call.proceed()));
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (!(bean instanceof DataSource source) || !isMain(name)) {
            return bean;
        }
        pool = new GuardOfPool(source, options.get().observer(observers));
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
        List<String> names = preferring(names(), BeanDefinition::isAutowireCandidate);
        names = preferring(names, bean -> !(bean instanceof AbstractBeanDefinition own) || own.isDefaultCandidate());
        names = preferring(names, BeanDefinition::isPrimary);
        names = preferring(names, bean -> !bean.isFallback());
        return names.equals(List.of(name));
    }

    private List<String> names() {
        return List.of(beans.getBeanNamesForType(DataSource.class, true, false));
    }

    private List<String> preferring(List<String> names, Predicate<BeanDefinition> property) {
        List<String> preferred = names.stream()
                .filter(name ->
                        beans.containsBeanDefinition(name) && property.test(beans.getMergedBeanDefinition(name)))
                .toList();
        return preferred.isEmpty() ? names : preferred;
    }
}
