package io.reactivelock.spring.locked;

import io.reactivelock.spring.locked.CallLocks.MethodLock;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.expression.BeanResolver;

/** A method that runs on the caller's thread, inside the innermost of its locks. */
record BlockingMethod(BlockingResult result, List<MethodLock<BlockingScope>> locks, BeanResolver beans)
        implements LockedMethod {
    @Override
    public @Nullable Object invoke(ProxyMethodInvocation call) throws Throwable {
        return result.orEmpty(run(call, new CallLocks<>(locks, call, beans), 0));
    }

    private Optional<Object> run(ProxyMethodInvocation call, CallLocks<BlockingScope> wanted, int held)
            throws Throwable {
        return held < wanted.size()
                ? wanted.scope(held).run(wanted.request(held), lease -> run(call, wanted, held + 1))
                : result.proceed(call);
    }
}
