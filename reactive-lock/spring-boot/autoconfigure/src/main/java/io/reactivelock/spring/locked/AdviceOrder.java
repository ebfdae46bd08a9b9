package io.reactivelock.spring.locked;

import io.reactivelock.spring.internal.OptionalClasses;
import io.reactivelock.spring.internal.StrippingBindHandler;
import java.util.List;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.env.Environment;
import org.springframework.transaction.interceptor.TransactionInterceptor;

/**
 * Moves the advisors of {@code @LeaderOnly} and {@code @Locked} just outside a proxy's transaction advisor, if the
 * application has given that a lower order. A lower default order would not help against the highest precedence, and
 * would move the lock outside the other aspects of beans that have no transaction.
 */
final class AdviceOrder {
    static final String LOCKED = "reactiveLockAdvisor";
    static final String LEADER_ONLY = "reactiveLockLeaderOnlyAdvisor";

    private final BeanFactory beans;
    private final List<String> movable;

    /** An order that the application has set for {@code @Locked} is kept. */
    AdviceOrder(BeanFactory beans, Environment environment) {
        boolean hasOwnOrder = StrippingBindHandler.binder(environment)
                .bind("reactive-lock.aspect.order", Integer.class)
                .isBound();
        this.beans = beans;
        this.movable = hasOwnOrder ? List.of(LEADER_ONLY) : List.of(LEADER_ONLY, LOCKED);
    }

    void applyTo(Object bean) {
        if (!OptionalClasses.TRANSACTIONS) {
            return;
        }
        for (Object next = bean; next instanceof Advised proxy; next = AopProxyUtils.getSingletonTarget(next)) {
            movable.stream()
                    .filter(beans::containsBean)
                    .forEach(name -> move(beans.getBean(name, Advisor.class), proxy));
        }
    }

    private static void move(Advisor advisor, Advised proxy) {
        Advisor[] advisors = proxy.getAdvisors();
        int position = proxy.indexOf(advisor);
        for (int i = 0; i < position; i++) {
            if (advisors[i].getAdvice() instanceof TransactionInterceptor) {
                proxy.removeAdvisor(position);
                proxy.addAdvisor(i, advisor);
                return;
            }
        }
    }
}
