package io.reactivelock.spring.internal.pools;

import io.reactivelock.blocking.internal.WrappedBorrow;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.util.List;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.StaticMethodMatcherPointcutAdvisor;

/** Passes a pool its own connection in methods such as HikariCP's {@code evictConnection}, which ignore any other. */
@SuppressWarnings("serial") // a pool's proxy is never serialised
final class ConnectionArgumentAdvisor extends StaticMethodMatcherPointcutAdvisor {
    ConnectionArgumentAdvisor() {
        super((MethodInterceptor) ConnectionArgumentAdvisor::invoke);
    }

    @Override
    public boolean matches(Method method, Class<?> target) {
        return List.of(method.getParameterTypes()).contains(Connection.class);
    }

    private static @Nullable Object invoke(MethodInvocation call) throws Throwable {
        @Nullable Object[] arguments = call.getArguments();
        for (int i = 0; i < arguments.length; i++) {
            if (arguments[i] instanceof Connection connection) {
                arguments[i] = WrappedBorrow.withoutFence(connection);
            }
        }
        return call.proceed();
    }
}
