package io.reactivelock.spring.internal.transaction;

import java.lang.reflect.Method;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.Pointcut;
import org.springframework.aop.PointcutAdvisor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.annotation.BeanFactoryAnnotationUtils;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.util.StringUtils;

/** The {@code @Transactional} settings of a locked method whose transaction advice runs inside the lock. */
record DeclaredTransaction(TransactionAttribute attribute, TransactionInterceptor interceptor) {
    /** Returns empty if the method is not transactional, or if its transaction advice precedes the lock advice. */
    static Optional<DeclaredTransaction> of(ProxyMethodInvocation call, Predicate<Advisor> isLockAdvisor) {
        if (!(call.getProxy() instanceof Advised proxy)) {
            return Optional.empty();
        }
        Object target = call.getThis();
        Class<?> type = target == null ? null : AopUtils.getTargetClass(target);
        // A Spring Data repository has its transaction advice on an inner proxy.
        Stream<Advisor> inner = target instanceof Advised second ? Stream.of(second.getAdvisors()) : Stream.empty();
        return Stream.concat(Stream.of(proxy.getAdvisors()).dropWhile(isLockAdvisor.negate()), inner)
                .flatMap(advisor -> of(advisor, call.getMethod(), type).stream())
                .findFirst();
    }

    /** Returns the transaction only if its advice directly follows the lock advice, so that nothing runs in between. */
    static Optional<DeclaredTransaction> directlyInside(ProxyMethodInvocation call, Predicate<Advisor> isLockAdvisor) {
        Object target = call.getThis();
        if (target == null || !(call.getProxy() instanceof Advised proxy)) {
            return Optional.empty();
        }
        Class<?> type = target.getClass();
        return Stream.of(proxy.getAdvisors())
                .dropWhile(isLockAdvisor.negate())
                .skip(1)
                .filter(advisor -> mayApply(pointcutOf(advisor), call.getMethod(), type))
                .findFirst()
                .filter(advisor -> !pointcutOf(advisor).getMethodMatcher().isRuntime())
                .flatMap(advisor -> of(advisor, call.getMethod(), type));
    }

    private static Optional<DeclaredTransaction> of(Advisor advisor, Method method, @Nullable Class<?> type) {
        return advisor.getAdvice() instanceof TransactionInterceptor interceptor
                ? Optional.ofNullable(interceptor.getTransactionAttributeSource())
                        .map(source -> source.getTransactionAttribute(method, type))
                        .map(attribute -> new DeclaredTransaction(attribute, interceptor))
                : Optional.empty();
    }

    private static Pointcut pointcutOf(Advisor advisor) {
        return advisor instanceof PointcutAdvisor limited ? limited.getPointcut() : Pointcut.TRUE;
    }

    private static boolean mayApply(Pointcut pointcut, Method method, Class<?> type) {
        return pointcut.getClassFilter().matches(type)
                && pointcut.getMethodMatcher().matches(method, type);
    }

    /** Returns whether the propagation suspends an existing transaction. */
    boolean suspendsExisting() {
        int propagation = attribute.getPropagationBehavior();
        return propagation == TransactionDefinition.PROPAGATION_REQUIRES_NEW
                || propagation == TransactionDefinition.PROPAGATION_NOT_SUPPORTED;
    }

    /** Returns whether the propagation joins an existing transaction, and otherwise creates one. */
    boolean joinsOrCreates() {
        int propagation = attribute.getPropagationBehavior();
        return propagation == TransactionDefinition.PROPAGATION_REQUIRED
                || propagation == TransactionDefinition.PROPAGATION_NESTED;
    }

    /** Returns whether a call without a transaction begins one. */
    boolean beginsOutsideTransaction() {
        return joinsOrCreates() || attribute.getPropagationBehavior() == TransactionDefinition.PROPAGATION_REQUIRES_NEW;
    }

    /**
     * Like {@link #manager}, but returns null if Spring could choose another. Without a qualifier in the annotation, it
     * also considers one on the class and a bean name in the interceptor.
     */
    @Nullable
    TransactionManager certainManager(BeanFactory beans) {
        TransactionManager manager = manager(beans);
        return StringUtils.hasText(attribute.getQualifier())
                        || beans.getBeanProvider(TransactionManager.class).stream()
                                .allMatch(bean -> bean == manager)
                ? manager
                : null;
    }

    /** Resolves the transaction manager as Spring does. Returns null if it is missing or ambiguous. */
    @Nullable
    TransactionManager manager(BeanFactory beans) {
        String qualifier = attribute.getQualifier();
        if (StringUtils.hasText(qualifier)) {
            return BeanFactoryAnnotationUtils.qualifiedBeanOfType(beans, TransactionManager.class, qualifier);
        }
        TransactionManager configured = interceptor.getTransactionManager();
        return configured != null
                ? configured
                : beans.getBeanProvider(TransactionManager.class).getIfUnique();
    }
}
