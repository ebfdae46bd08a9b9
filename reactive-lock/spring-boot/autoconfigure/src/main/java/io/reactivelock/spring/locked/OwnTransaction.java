package io.reactivelock.spring.locked;

import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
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

/**
 * The transaction that a locked method will use, as the advice inside the lock declares it. A lock inside another
 * transaction is safe if the method's own one ends before the release.
 */
record OwnTransaction(TransactionAttribute attribute, TransactionInterceptor interceptor) {
    /** Returns empty for a method without a transaction, or with one that begins outside its lock. */
    static Optional<OwnTransaction> of(ProxyMethodInvocation call) {
        if (!(call.getProxy() instanceof Advised proxy)) {
            return Optional.empty();
        }
        Object target = call.getThis();
        Class<?> type = target == null ? null : AopUtils.getTargetClass(target);
        // A repository of Spring Data has its transaction on a second proxy.
        Stream<Advisor> inner = target instanceof Advised second ? Stream.of(second.getAdvisors()) : Stream.empty();
        return Stream.concat(Stream.of(proxy.getAdvisors()).dropWhile(advisor -> !isOfLock(advisor)), inner)
                .flatMap(advisor -> advisor.getAdvice() instanceof TransactionInterceptor interceptor
                        ? Optional.ofNullable(interceptor.getTransactionAttributeSource())
                                .map(source -> source.getTransactionAttribute(call.getMethod(), type))
                                .map(attribute -> new OwnTransaction(attribute, interceptor))
                                .stream()
                        : Stream.empty())
                .findFirst();
    }

    private static boolean isOfLock(Advisor advisor) {
        return advisor instanceof PointcutAdvisor pointed
                && pointed.getPointcut() instanceof LockedAnnotations.Pointcut;
    }

    /** Tells whether the method suspends a transaction of its manager. */
    boolean suspends() {
        int propagation = attribute.getPropagationBehavior();
        return propagation == TransactionDefinition.PROPAGATION_REQUIRES_NEW
                || propagation == TransactionDefinition.PROPAGATION_NOT_SUPPORTED;
    }

    /** Tells whether the method begins a transaction if its manager has none. */
    boolean begins() {
        int propagation = attribute.getPropagationBehavior();
        return propagation == TransactionDefinition.PROPAGATION_REQUIRED
                || propagation == TransactionDefinition.PROPAGATION_NESTED;
    }

    /** Chooses as Spring does, and returns null where Spring will report that it cannot. */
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
