package io.reactivelock.spring.internal.transaction;

import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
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
                .flatMap(advisor -> advisor.getAdvice() instanceof TransactionInterceptor interceptor
                        ? Optional.ofNullable(interceptor.getTransactionAttributeSource())
                                .map(source -> source.getTransactionAttribute(call.getMethod(), type))
                                .map(attribute -> new DeclaredTransaction(attribute, interceptor))
                                .stream()
                        : Stream.empty())
                .findFirst();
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
