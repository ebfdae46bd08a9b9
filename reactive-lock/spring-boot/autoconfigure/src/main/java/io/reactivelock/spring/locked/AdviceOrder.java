package io.reactivelock.spring.locked;

import io.reactivelock.spring.internal.OptionalClasses;
import io.reactivelock.spring.internal.StrippingBindHandler;
import java.util.List;
import org.springframework.aop.Advisor;
import org.springframework.aop.Pointcut;
import org.springframework.aop.PointcutAdvisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.Pointcuts;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.env.Environment;
import org.springframework.transaction.interceptor.TransactionInterceptor;

/**
 * Moves the advisors of {@code @LeaderOnly} and {@code @Locked} just outside a proxy's transaction advisor, if the
 * application has given that a lower order, and it applies to one of their methods. A lower default order would not
 * help against the highest precedence, and would move the lock outside the other aspects of all beans.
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
            List<Advisor> advisors = movable.stream()
                    .filter(beans::containsBean)
                    .map(name -> beans.getBean(name, Advisor.class))
                    .filter(advisor -> proxy.indexOf(advisor) >= 0)
                    .toList();
            for (int i = 0; i < advisors.size(); i++) {
                move(advisors.get(i), advisors.subList(i, advisors.size()), proxy);
            }
        }
    }

    /** @param withInner the advisor, and those that must stay inside it if they move */
    private static void move(Advisor advisor, List<Advisor> withInner, Advised proxy) {
        Advisor[] advisors = proxy.getAdvisors();
        int position = proxy.indexOf(advisor);
        for (int i = 0; i < position; i++) {
            Advisor outer = advisors[i];
            if (outer.getAdvice() instanceof TransactionInterceptor
                    && withInner.stream().anyMatch(inner -> shareAMethod(outer, inner, proxy))) {
                proxy.removeAdvisor(position);
                proxy.addAdvisor(i, advisor);
                return;
            }
        }
    }

    private static boolean shareAMethod(Advisor first, Advisor second, Advised proxy) {
        Class<?> type = proxy.getTargetClass();
        return type == null || AopUtils.canApply(Pointcuts.intersection(pointcut(first), pointcut(second)), type);
    }

    private static Pointcut pointcut(Advisor advisor) {
        return advisor instanceof PointcutAdvisor selective ? selective.getPointcut() : Pointcut.TRUE;
    }
}
