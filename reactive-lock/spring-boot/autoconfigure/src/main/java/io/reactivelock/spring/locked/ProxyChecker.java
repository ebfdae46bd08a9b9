package io.reactivelock.spring.locked;

import io.reactivelock.spring.LeaderOnly;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.config.AopConfigUtils;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.autoproxy.AbstractAutoProxyCreator;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.AbstractBeanFactory;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.PriorityOrdered;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.util.ClassUtils;

/**
 * Check that fails startup if an annotated method would be called without a proxy, which would ignore the annotation.
 *
 * <p>A bean in a circular reference has a proxy, and other beans use it. Post-processors, however, receive the target
 * object and call its scheduled methods and listeners directly. Only these methods are rejected.
 */
final class ProxyChecker implements BeanPostProcessor, SmartInitializingSingleton {
    private final ConfigurableListableBeanFactory beans;
    private final Map<Class<?>, Set<AdvisedMethod>> known = new ConcurrentHashMap<>();
    private final InterfaceProxies interfaces;

    ProxyChecker(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
        this.interfaces = new InterfaceProxies(beans);
    }

    /** Runs after the proxies are created. */
    @Override
    public Object postProcessAfterInitialization(Object bean, String beanName) {
        for (AdvisedMethod method : known.computeIfAbsent(ClassUtils.getUserClass(bean), AdvisedMethod::of)) {
            if (method.annotation().isActive(beans)) {
                check(method, bean, beanName);
            } else {
                method.requireAdvice(beans.getBeanClassLoader());
            }
        }
        checkInterfaces(bean);
        return bean;
    }

    private void checkInterfaces(@Nullable Object bean) {
        if (bean instanceof Advised proxy
                && AopUtils.isJdkDynamicProxy(proxy)
                && AdvisedAnnotation.LOCKED.isObeyedBy(proxy, beans)) {
            interfaces.check(ClassUtils.getUserClass(AopProxyUtils.ultimateTargetClass(proxy)), proxy.getClass());
        }
    }

    /**
     * Checks the lazy beans against the proxies that Spring will give them. An interface tells too little about its
     * bean.
     */
    @Override
    public void afterSingletonsInstantiated() {
        if (!(beans.getSingleton(AopConfigUtils.AUTO_PROXY_CREATOR_BEAN_NAME)
                instanceof AbstractAutoProxyCreator creator)) {
            return;
        }
        LockedAnnotations.uncreated(beans).forEach((name, type) -> {
            if (!Modifier.isAbstract(type.getModifiers()) && !Proxy.isProxyClass(type)) {
                checkDefinition(name, type, creator.determineBeanType(type, name));
            }
        });
    }

    private void checkDefinition(String beanName, Class<?> userClass, Class<?> proxyClass) {
        if (Proxy.isProxyClass(proxyClass)) {
            interfaces.check(userClass, proxyClass);
            return;
        }
        for (Method locked : LockedAnnotations.methods(userClass)) {
            AdvisedMethod method = new AdvisedMethod(AdvisedAnnotation.LOCKED, locked, userClass);
            method.requireNoCallback(beanName, beans);
            method.requireOverridableIn(proxyClass);
        }
    }

    private void check(AdvisedMethod method, Object bean, String beanName) {
        method.requireNoCallback(beanName, beans);
        if (AopUtils.isCglibProxy(bean)) {
            method.requireOverridableIn(bean.getClass());
        }
        if (bean instanceof AopInfrastructureBean || method.annotation().isObeyedBy(bean, beans)) {
            return;
        }
        // The early reference, which other beans received while this bean was being created.
        if (!method.annotation().isObeyedBy(beans.getSingleton(beanName), beans)) {
            throw method.refused(
                    "Spring does not proxy the bean '" + beanName + "' (aspects and advisors are never proxied)",
                    "Move the method to a separate bean.");
        }
        method.requireNoPostProcessor(beanName);
        checkInterfaces(beans.getSingleton(beanName));
    }

    /**
     * Check that fails startup if a bean with annotated methods is created before Spring can proxy it. This happens
     * when a post-processor depends on the bean. Only beans that the factory creates are checked, so a test can still
     * register mocks directly.
     */
    static final class EarlyBeanChecker implements BeanFactoryPostProcessor, PriorityOrdered {
        @Override
        public int getOrder() {
            return HIGHEST_PRECEDENCE;
        }

        @Override
        public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
            if (beans instanceof AbstractBeanFactory factory) {
                factory.addBeanPostProcessor(new BeanPostProcessor() {
                    @Override
                    public Object postProcessAfterInitialization(Object bean, String beanName) {
                        if (factory.getBeanPostProcessors().stream()
                                .noneMatch(AbstractAutoProxyCreator.class::isInstance)) {
                            refuseAnnotated(bean, beanName);
                        }
                        return bean;
                    }
                });
            }
        }

        private static void refuseAnnotated(Object bean, String beanName) {
            for (AdvisedMethod method : AdvisedMethod.of(ClassUtils.getUserClass(bean))) {
                throw method.refused(
                        "a post-processor needs the bean '" + beanName
                                + "', so Spring creates it too early to proxy it",
                        "Inject the bean into the post-processor as an ObjectProvider, and make the post-processor's"
                                + " @Bean method static.");
            }
        }
    }

    /**
     * An annotated method, with checks for the ways in which Spring could call it without the bean's proxy.
     *
     * @param annotation the kind of annotation
     * @param method the method
     * @param userClass the class of the bean
     */
    private record AdvisedMethod(AdvisedAnnotation annotation, Method method, Class<?> userClass) {
        private static final List<String> CALLBACKS =
                List.of("jakarta.annotation.PostConstruct", "jakarta.annotation.PreDestroy");
        private static final String RECIPES = "io.reactivelock.recipes.LeaderElection";
        private static final String SCHEDULED = "org.springframework.scheduling.annotation.Scheduled";
        /** Meta-annotation of all message listener annotations, such as Kafka's and RabbitMQ's. */
        private static final String MESSAGES = "org.springframework.messaging.handler.annotation.MessageMapping";

        static Set<AdvisedMethod> of(Class<?> userClass) {
            return Arrays.stream(AdvisedAnnotation.values())
                    .flatMap(annotation -> annotation.methods(userClass).stream()
                            .map(method -> new AdvisedMethod(annotation, method, userClass)))
                    .collect(Collectors.toUnmodifiableSet());
        }

        /**
         * Fails if the recipes module is missing. If it is present, a missing advisor means a test slice and is
         * allowed.
         */
        void requireAdvice(@Nullable ClassLoader classes) {
            if (!ClassUtils.isPresent(RECIPES, classes)) {
                throw refused(
                        "reactive-lock-recipes is not on the class path", "Add io.reactivelock:reactive-lock-recipes.");
            }
        }

        /**
         * Rejects a method that a subclass proxy cannot override. It would run on the proxy, without the bean's fields.
         */
        void requireOverridableIn(Class<?> proxyClass) {
            int modifiers = method.getModifiers();
            if (Modifier.isPrivate(modifiers) || Modifier.isStatic(modifiers)) {
                throw refused(
                        "a private or static method cannot be intercepted", "Make it a public method of the bean.");
            }
            if (Modifier.isFinal(modifiers)) {
                throw refused(
                        "a final method cannot be intercepted by a subclass",
                        "Make it non-final (open in Kotlin), or call it through an interface with"
                                + " spring.aop.proxy-target-class=false.");
            }
            Class<?> declaring = method.getDeclaringClass();
            boolean isVisible = Modifier.isPublic(modifiers)
                    || Modifier.isProtected(modifiers)
                    || (declaring.getPackageName().equals(proxyClass.getPackageName())
                            && declaring.getClassLoader() == proxyClass.getClassLoader());
            if (!isVisible) {
                throw refused(
                        "a package-private method cannot be intercepted by a subclass in another package, "
                                + proxyClass.getPackageName(),
                        "Make it public or protected.");
            }
        }

        /**
         * Rejects lifecycle callbacks. Spring calls them on the target object, and subscribes to the result of a
         * destroy method.
         */
        void requireNoCallback(String beanName, ConfigurableListableBeanFactory beans) {
            MergedAnnotations annotations = MergedAnnotations.from(method, SearchStrategy.TYPE_HIERARCHY);
            boolean isCallback = CALLBACKS.stream().anyMatch(annotations::isPresent);
            if (!isCallback && beans.containsBeanDefinition(beanName) && method.getParameterCount() == 0) {
                BeanDefinition definition = beans.getMergedBeanDefinition(beanName);
                isCallback = method.getName().equals(definition.getInitMethodName())
                        || method.getName().equals(definition.getDestroyMethodName());
            }
            if (isCallback) {
                throw refused(
                        "Spring calls the lifecycle callbacks of the bean '" + beanName + "' without its proxy",
                        "Call it from an @EventListener(ApplicationReadyEvent.class), or use LockClient.withLock"
                                + " in it.");
            }
        }

        /** Rejects methods that post-processors call. In a circular reference, they get the target, not the proxy. */
        void requireNoPostProcessor(String beanName) {
            MergedAnnotations annotations = MergedAnnotations.from(method, SearchStrategy.TYPE_HIERARCHY);
            boolean isListener = annotations.stream(MESSAGES).anyMatch(MergedAnnotation::isMetaPresent);
            if (annotations.isPresent(SCHEDULED) || isListener) {
                throw refused(
                        "the bean '" + beanName + "' is in a circular reference, so Spring bypasses its proxy",
                        "Break the cycle by injecting one of its beans with @Lazy or as an ObjectProvider. Or move the"
                                + " method to a separate bean.");
            }
        }

        InvalidLockedException refused(String why, String action) {
            return InvalidLockedException.of(
                    annotation.on(method, userClass),
                    method,
                    why + ": the method would run " + annotation.otherwise(),
                    action);
        }
    }

    /** Annotations that take effect only if the method is called through the bean's proxy. */
    private enum AdvisedAnnotation {
        LOCKED("lockedAdvisor", "without its lock") {
            @Override
            Set<Method> methods(Class<?> userClass) {
                return LockedAnnotations.methods(userClass);
            }

            @Override
            MergedAnnotation<?> on(Method method, Class<?> userClass) {
                return LockedAnnotations.find(method, userClass).get(0);
            }
        },
        LEADER_ONLY("leaderOnlyAdvisor", "on every instance") {
            @Override
            Set<Method> methods(Class<?> userClass) {
                return AnnotationUtils.isCandidateClass(userClass, LeaderOnly.class)
                        ? MethodIntrospector.selectMethods(
                                userClass,
                                (Method method) -> on(method, userClass).isPresent())
                        : Set.of();
            }

            @Override
            MergedAnnotation<?> on(Method method, Class<?> userClass) {
                return MergedAnnotations.from(method, SearchStrategy.TYPE_HIERARCHY)
                        .get(LeaderOnly.class);
            }
        };

        private final String advisor;
        private final String otherwise;

        AdvisedAnnotation(String advisor, String otherwise) {
            this.advisor = advisor;
            this.otherwise = otherwise;
        }

        /** {@return the methods of a class that have the annotation} */
        abstract Set<Method> methods(Class<?> userClass);

        /** {@return the annotation that applies to a method} */
        abstract MergedAnnotation<?> on(Method method, Class<?> userClass);

        /** {@return how the method would run without its proxy, for messages} */
        String otherwise() {
            return otherwise;
        }

        /** {@return whether the advisor exists; a test slice may lack it} */
        boolean isActive(BeanFactory beans) {
            return beans.containsBean(advisor);
        }

        /**
         * Looks for the advisor in a proxy and its nested proxies. Trusts an opaque proxy, which hides its advisors.
         */
        boolean isObeyedBy(@Nullable Object bean, BeanFactory beans) {
            Object wanted = beans.getBean(advisor, Advisor.class);
            for (Object next = bean; next != null; next = AopProxyUtils.getSingletonTarget(next)) {
                if (next instanceof Advised proxy
                        ? Arrays.stream(proxy.getAdvisors()).anyMatch(one -> one == wanted)
                        : AopUtils.isAopProxy(next)) {
                    return true;
                }
            }
            return false;
        }
    }
}
