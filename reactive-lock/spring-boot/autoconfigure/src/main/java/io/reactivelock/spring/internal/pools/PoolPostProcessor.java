package io.reactivelock.spring.internal.pools;

import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.AbstractAdvisingBeanPostProcessor;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.StaticMethodMatcherPointcutAdvisor;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.AbstractBeanDefinition;
import org.springframework.context.annotation.Lazy;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Post-processor that puts a proxy around each pool of one driver. The proxy keeps the pool's class, because applications
 * and Boot's metrics use it as a pool. Spring's transactions take the proxy and its pool for one resource.
 *
 * @param <S> the driver's type of a source of connections
 */
@SuppressWarnings("serial") // like its superclass: a post-processor is never serialised
public abstract class PoolPostProcessor<S> extends AbstractAdvisingBeanPostProcessor {
    private static final Logger LOG = Loggers.getLogger(FencedPools.NAME);

    protected final transient ConfigurableListableBeanFactory beans;
    protected final transient FencedPools pools;

    private final Class<S> type;
    private final String lendingMethod;

    /** The proxy of each source. */
    private final transient Map<S, S> replacements = Collections.synchronizedMap(new IdentityHashMap<>());

    private final transient Set<String> processed = ConcurrentHashMap.newKeySet();

    /**
     * @param lendingMethod the name of the method that returns a connection
     */
    protected PoolPostProcessor(
            ConfigurableListableBeanFactory beans, FencedPools pools, Class<S> type, String lendingMethod) {
        this.beans = beans;
        this.pools = pools;
        this.type = type;
        this.lendingMethod = lendingMethod;
        this.advisor = advisor(MethodInvocation::proceed, MethodInvocation::proceed);
        setProxyTargetClass(true);
        setProxyClassLoader(beans.getBeanClassLoader());
    }

    /**
     * Fences a source, and all that it wraps. A source can come again, with another role or with new targets.
     *
     * @return the object to use in its place
     */
    protected abstract S fence(S source, String name, PoolFence.Role role);

    /** Tells whether the sources of a class only pass their requests on, so that they need no proxy. */
    protected abstract boolean onlyDelegates(Class<?> source);

    @Override
    public final Object postProcessAfterInitialization(Object bean, String name) {
        if (!type.isInstance(bean)) {
            return bean;
        }
        processed.add(name);
        pools.noteCreated(name);
        noteBean(type.cast(bean), name);
        if (!pools.isOn()) {
            pools.addUnreached(name, PoolState.TURNED_OFF);
            return bean;
        }
        if (!onlyDelegates(bean.getClass())
                && !canExtend(bean.getClass())
                && isDeclaredByClass(name)
                && !mayLoseClass(bean, name)) {
            pools.addUnreached(name, PoolState.FINAL_CLASS);
            return bean;
        }
        return fence(type.cast(bean), name, isMain(name) ? PoolFence.Role.MAIN : PoolFence.Role.OTHER);
    }

    /**
     * Tells whether a proxy with a pool's interfaces may take its place. A look-up by class is in no definition, so
     * only the primary pool takes that risk, and a property prevents it.
     */
    private boolean mayLoseClass(Object bean, String name) {
        return isMain(name)
                && !pools.excludes(name)
                && !BeanDefinitionInspector.needsClass(beans, name, bean.getClass());
    }

    /** Learns of a bean before it is fenced. */
    protected void noteBean(S bean, String name) {}

    /** Lets AOT processing generate the proxy's class. */
    @Override
    public final Class<?> determineBeanType(Class<?> declared, String name) {
        return pools.isOn() && canExtend(declared) ? super.determineBeanType(declared, name) : declared;
    }

    @Override
    protected final boolean isEligible(Class<?> candidate) {
        return type.isAssignableFrom(candidate) && !onlyDelegates(candidate);
    }

    @Override
    protected final void customizeProxyFactory(ProxyFactory proxy) {
        added().forEach(proxy::addInterface);
    }

    /**
     * Returns the one proxy of a source.
     *
     * @param lend takes the place of the method that returns a connection
     */
    protected final S proxy(S source, MethodInterceptor lend) {
        return replacements.computeIfAbsent(source, first -> {
            ProxyFactory proxy = new ProxyFactory();
            proxy.copyFrom(this);
            proxy.setTarget(source);
            if (!canExtend(source.getClass())) {
                proxy.setProxyTargetClass(false);
                evaluateProxyInterfaces(source.getClass(), proxy);
            }
            proxy.addAdvisors(leadingAdvisors(source));
            proxy.addAdvisor(advisor(lend, call -> fits(source, call.getArguments()) ? source : null));
            customizeProxyFactory(proxy);
            S created = type.cast(proxy.getProxy(getProxyClassLoader()));
            mirror(source, created);
            return created;
        });
    }

    /** Returns the advisors that a call to the proxy of a source passes first. */
    protected List<Advisor> leadingAdvisors(S source) {
        return List.of();
    }

    protected final void forgetProxy(S source) {
        replacements.remove(source);
    }

    /** Tells whether a method that unwraps may return the source. It has no argument, or the wanted class. */
    private static boolean fits(Object source, @Nullable Object[] arguments) {
        return arguments.length == 0 || (arguments[0] instanceof Class<?> wanted && wanted.isInstance(source));
    }

    /** Returns the source behind one of these proxies, or the argument itself. */
    protected final S behind(S source) {
        return source instanceof PoolProxy proxy ? type.cast(proxy.getWrappedObject()) : source;
    }

    /** The proxy's own methods, which its class lacks, return the source. */
    private Advisor advisor(MethodInterceptor lend, MethodInterceptor unwrap) {
        MethodInterceptor advice =
                call -> (call.getMethod().getName().equals(lendingMethod) ? lend : unwrap).invoke(call);
        return new StaticMethodMatcherPointcutAdvisor(advice) {
            @Override
            public boolean matches(Method method, Class<?> target) {
                Class<?> owner = method.getDeclaringClass();
                return (method.getName().equals(lendingMethod) && ClassUtils.hasMethod(type, method))
                        || (added().stream().anyMatch(owner::isAssignableFrom) && !owner.isAssignableFrom(target));
            }
        };
    }

    /** Returns the interfaces that each proxy gets. Their methods return the source. */
    protected List<Class<?>> added() {
        return List.of(PoolProxy.class);
    }

    /**
     * Copies the fields of a pool to its proxy, whose own ones are empty. Boot's meters read a field of HikariCP, and a
     * final method runs on the proxy itself.
     */
    protected static void mirror(Object source, Object proxy) {
        if (source.getClass().isInstance(proxy) && !AopUtils.isAopProxy(source)) {
            try {
                ReflectionUtils.shallowCopyFieldState(source, proxy);
            } catch (InaccessibleObjectException e) {
                LOG.debug("The module of a pool hides its fields, also from Boot's meters", e);
            }
        }
    }

    private boolean canExtend(Class<?> source) {
        Method lending = ReflectionUtils.findMethod(source, lendingMethod);
        return !source.isInterface()
                && !Modifier.isFinal(source.getModifiers())
                && !Modifier.isPrivate(source.getModifiers())
                && (lending == null || !Modifier.isFinal(lending.getModifiers()));
    }

    private boolean isDeclaredByClass(String name) {
        if (!beans.containsBeanDefinition(name)) {
            return false;
        }
        BeanDefinition definition = beans.getMergedBeanDefinition(name);
        Class<?> declared = definition.getResolvableType().toClass();
        return type.isAssignableFrom(declared) && !declared.isInterface();
    }

    /** Fences or lists the pools that are neither beans nor the targets of one. */
    public abstract void findOthers();

    /** Lets a lease that names the guard of one pool reach the others that may lead to the same database. */
    public void relatePools() {}

    /**
     * Creates the pools that only the application's lazy initialisation has put off. Then lists the beans that Spring
     * has created before this post-processor, and those that it will fence later.
     */
    protected final void noteOtherBeans() {
        Stream.of(beans.getBeanNamesForType(type, false, false))
                .filter(name -> pools.isOn() && beans.findAnnotationOnBean(name, Lazy.class, false) == null)
                .forEach(name -> BeanDefinitionInspector.created(beans, name, type));
        names().stream()
                .filter(name -> !processed.contains(name))
                // The proxy of a refresh scope skips the post-processors, but each of its targets passes them.
                .filter(name -> !beans.containsBeanDefinition(ScopedProxyUtils.getTargetBeanName(name)))
                .forEach(name -> pools.addUnreached(
                        name, beans.containsSingleton(name) ? PoolState.TOO_EARLY : PoolState.UNASKED));
    }

    /**
     * Explains why the beans of this driver check no writes, if the start can tell.
     *
     * @param needsPrimary whether a fence on another bean is no substitute for one on the primary bean
     */
    public final Optional<String> obstacle(boolean needsPrimary) {
        List<String> primary = names().stream().filter(this::isMain).toList();
        List<String> deciding = needsPrimary && !primary.isEmpty() ? primary : names();
        List<String> reasons = deciding.stream()
                .flatMap(name -> Stream.ofNullable(pools.unreached(name))
                        .filter(state -> !state.isHarmless())
                        .map(state -> "the pool '" + name + "' has no fence, because " + state.explanation()))
                .toList();
        return reasons.size() == deciding.size() ? reasons.stream().findFirst() : Optional.empty();
    }

    /** Tells whether a source is a bean, or one of these proxies. */
    protected final boolean isKnown(S source) {
        return behind(source) != source
                || names().stream().anyMatch(name -> beans.containsSingleton(name) && beans.getBean(name) == source);
    }

    /** Chooses as injection does, which cannot be asked while the bean is in creation. */
    protected final boolean isMain(String name) {
        List<String> names = preferring(names(), BeanDefinition::isAutowireCandidate);
        names = preferring(names, bean -> !(bean instanceof AbstractBeanDefinition own) || own.isDefaultCandidate());
        names = preferring(names, BeanDefinition::isPrimary);
        names = preferring(names, bean -> !bean.isFallback());
        return names.equals(List.of(name));
    }

    /** Returns the names of the beans of this driver. */
    public final List<String> names() {
        return List.of(beans.getBeanNamesForType(type, true, false));
    }

    private List<String> preferring(List<String> names, Predicate<BeanDefinition> property) {
        List<String> preferred = names.stream()
                .filter(name ->
                        beans.containsBeanDefinition(name) && property.test(beans.getMergedBeanDefinition(name)))
                .toList();
        return preferred.isEmpty() ? names : preferred;
    }
}
