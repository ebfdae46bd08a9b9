package io.reactivelock.spring.internal.pools;

import io.reactivelock.blocking.internal.ThreadLeases;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.StaticMethodMatcherPointcutAdvisor;
import org.springframework.util.ClassUtils;

/**
 * Intercepts methods that return a pool's own connection class, as Druid's do. A fenced connection is never an instance
 * of that class, so under a lock such a call fails.
 */
record VendorConnectionInterceptor(JdbcPoolFence fence) implements MethodInterceptor {

    /**
     * Returns an advisor if the pool needs one. Calls through {@link DataSource} use a bridge method, which only a
     * pointcut can distinguish from the pool's own method.
     */
    static List<Advisor> advisors(JdbcPoolFence fence) {
        if (!returnsSubtype(ClassUtils.getMethod(fence.source.getClass(), "getConnection"))) {
            return List.of();
        }
        return List.of(new StaticMethodMatcherPointcutAdvisor(new VendorConnectionInterceptor(fence)) {
            @Override
            public boolean matches(Method method, Class<?> target) {
                return returnsSubtype(method);
            }
        });
    }

    private static boolean returnsSubtype(Method method) {
        return method.getReturnType() != Connection.class && Connection.class.isAssignableFrom(method.getReturnType());
    }

    @Override
    public @Nullable Object invoke(MethodInvocation call) throws Throwable {
        Method method = call.getMethod();
        if (ThreadLeases.fencedBy(fence.source).isEmpty()) {
            return AopUtils.invokeJoinpointUsingReflection(fence.source, method, call.getArguments());
        }
        String problem = "Code under a lock borrows a " + method.getReturnType().getSimpleName() + " from the pool '"
                + fence.name() + "', which cannot be fenced; call getConnection() on a variable of type DataSource";
        if (!ClassUtils.hasMethod(DataSource.class, method.getName(), method.getParameterTypes()) && needsFence()) {
            throw new SQLException(problem); // the call would bypass the fence
        }
        Object connection = call.proceed();
        if (connection instanceof Connection fenced && !method.getReturnType().isInstance(fenced)) {
            fenced.close();
            throw new SQLException(problem);
        }
        return connection;
    }

    private boolean needsFence() {
        PoolState state = fence.state();
        return state.checksWrites()
                || (state != PoolState.EXCLUDED && state != PoolState.EMBEDDED && !fence.pools.toleratesMissingGuard());
    }
}
