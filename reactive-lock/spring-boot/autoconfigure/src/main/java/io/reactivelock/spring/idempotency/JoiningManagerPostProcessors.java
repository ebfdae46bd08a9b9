package io.reactivelock.spring.idempotency;

import java.lang.reflect.Method;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionBuilder;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEventPublisherAware;
import org.springframework.core.PriorityOrdered;
import org.springframework.core.env.Environment;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Post-processors that put a {@link JoiningManager} in front of the application's transaction managers. The manager
 * beans are not replaced, because applications inject them by class, and a proxy cannot override their final methods.
 */
final class JoiningManagerPostProcessors {
    private JoiningManagerPostProcessors() {}

    /**
     * Decorates the manager of each {@code @Transactional} method, whatever its qualifier. This post-processor must be
     * registered before the first advisor is created.
     */
    record ForAnnotations(ApplicationContext beans) implements BeanPostProcessor, PriorityOrdered {
        @Override
        public int getOrder() {
            return LOWEST_PRECEDENCE;
        }

        @Override
        public Object postProcessAfterInitialization(Object bean, @Nullable String name) {
            if (bean.getClass() != TransactionInterceptor.class || !"transactionInterceptor".equals(name)) {
                return bean;
            }
            TransactionInterceptor original = (TransactionInterceptor) bean;
            TransactionInterceptor joining = new Interceptor();
            joining.setTransactionAttributeSource(original.getTransactionAttributeSource());
            joining.setTransactionManager(original.getTransactionManager());
            joining.setBeanFactory(beans.getAutowireCapableBeanFactory());
            if ((Object) joining instanceof ApplicationEventPublisherAware aware) { // not in early Spring 7
                aware.setApplicationEventPublisher(beans);
            }
            return joining;
        }
    }

    @SuppressWarnings("serial") // never serialised
    private static final class Interceptor extends TransactionInterceptor {
        @Override
        protected @Nullable TransactionManager determineTransactionManager(
                @Nullable TransactionAttribute attribute, @Nullable Class<?> target) {
            TransactionManager manager = super.determineTransactionManager(attribute, target);
            return manager instanceof ReactiveTransactionManager reactive ? new JoiningManager(reactive, 1) : manager;
        }

        /** Tracks the nesting depth of transactional methods, because an inner one inherits its isolation level. */
        @Override
        protected @Nullable Object invokeWithinTransaction(
                Method method, @Nullable Class<?> target, InvocationCallback invocation) throws Throwable {
            Object result = super.invokeWithinTransaction(method, target, invocation);
            TransactionAttributeSource source = getTransactionAttributeSource();
            TransactionAttribute attribute = source == null ? null : source.getTransactionAttribute(method, target);
            if (attribute == null
                    || attribute.getPropagationBehavior() != TransactionDefinition.PROPAGATION_REQUIRED
                    || !(determineTransactionManager(attribute, target) instanceof JoiningManager)) {
                return result;
            }
            if (result instanceof Mono<?> one) {
                return one.contextWrite(JoiningManager::incrementDepth);
            }
            return result instanceof Flux<?> many ? many.contextWrite(JoiningManager::incrementDepth) : result;
        }
    }

    /**
     * Decorates the only or primary manager for {@code TransactionalOperator}, if the application has idempotent paths
     * or handlers.
     */
    static final class ForOperators implements BeanFactoryPostProcessor {
        private static final String NAME = "reactiveLockJoiningTransactionManager";

        @Override
        public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
            if (!(beans instanceof BeanDefinitionRegistry registry) || beans.containsBean(NAME) || !isUsed(beans)) {
                return;
            }
            List<String> all = List.of(beans.getBeanNamesForType(TransactionManager.class, true, false));
            List<String> reactive = List.of(beans.getBeanNamesForType(ReactiveTransactionManager.class, true, false));
            for (String name : reactive) {
                if (beans.containsBeanDefinition(name)
                        && (all.size() == 1 || beans.getBeanDefinition(name).isPrimary())) {
                    beans.getBeanDefinition(name).setPrimary(false);
                    // Keep this manager the preferred candidate for injection by class.
                    all.stream()
                            .filter(other -> !other.equals(name) && beans.containsBeanDefinition(other))
                            .forEach(other -> beans.getBeanDefinition(other).setFallback(true));
                    registry.registerBeanDefinition(
                            NAME,
                            BeanDefinitionBuilder.rootBeanDefinition(JoiningManager.class)
                                    .addConstructorArgReference(name)
                                    .addConstructorArgValue(0)
                                    .setPrimary(true)
                                    .getBeanDefinition());
                    return;
                }
            }
        }

        private static boolean isUsed(ConfigurableListableBeanFactory beans) {
            return Binder.get(beans.getBean(Environment.class))
                            .bind("reactive-lock.idempotency.paths", Bindable.listOf(String.class))
                            .isBound()
                    || !IdempotentBeans.annotated(beans).isEmpty();
        }
    }
}
