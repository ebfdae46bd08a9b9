package io.reactivelock.spring.locked;

import io.reactivelock.spring.locked.CallLocks.MethodLock;
import java.util.List;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.expression.BeanResolver;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A method whose result acquires the locks on each subscription, and calls the method inside the innermost one. */
record ReactiveMethod(ResultType result, List<MethodLock<LockScope>> locks, BeanResolver beans)
        implements LockedMethod {
    @Override
    public Object invoke(ProxyMethodInvocation call) {
        return result.fromPublisher(
                result.isMany()
                        ? Flux.defer(() -> many(call, new CallLocks<>(locks, call, beans), 0))
                        : Mono.defer(() -> one(call, new CallLocks<>(locks, call, beans), 0)));
    }

    private Mono<Object> one(ProxyMethodInvocation call, CallLocks<LockScope> wanted, int held) {
        if (held < wanted.size()) {
            return wanted.scope(held).one(wanted.request(held), () -> one(call, wanted, held + 1));
        }
        try {
            return result.one(LockedMethod.proceed(call));
        } catch (Throwable e) {
            return Mono.error(e);
        }
    }

    private Flux<Object> many(ProxyMethodInvocation call, CallLocks<LockScope> wanted, int held) {
        if (held < wanted.size()) {
            return wanted.scope(held).many(wanted.request(held), () -> many(call, wanted, held + 1));
        }
        try {
            return result.many(LockedMethod.proceed(call));
        } catch (Throwable e) {
            return Flux.error(e);
        }
    }
}
