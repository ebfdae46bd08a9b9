package io.reactivelock.spring.internal.aop;

import io.reactivelock.LockRequest;
import io.reactivelock.spring.internal.scheduling.PeriodicJob;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.expression.BeanResolver;

/**
 * Finds the job of a call.
 *
 * @param period null if the method's schedule defines the periods
 * @param jobs returns the job for a lock and the text of a period
 */
record JobAttribute(@Nullable LockNameTemplate period, BiFunction<LockRequest, String, PeriodicJob> jobs) {
    PeriodicJob of(ProxyMethodInvocation call, LockRequest request, BeanResolver beans) {
        return jobs.apply(request, period == null ? "" : period.evaluate(call.getThis(), call.getArguments(), beans));
    }
}
