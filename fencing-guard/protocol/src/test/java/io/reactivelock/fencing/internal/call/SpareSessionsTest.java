package io.reactivelock.fencing.internal.call;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.fencing.internal.session.SqlSession;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

class SpareSessionsTest {
    @SuppressWarnings("unchecked")
    private static <T> T stub(Class<? super T> type, InvocationHandler calls) {
        return (T) Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, calls);
    }

    /** A session that arrives after its caller has cancelled is released without that caller's Context. */
    @Test
    void anAbandonedRequestFreesItsPlace() { // E25, G7
        AtomicInteger closed = new AtomicInteger();
        SqlSession<Object> session = stub(SqlSession.class, (_, _, arguments) -> {
            ((Runnable) Objects.requireNonNull(arguments)[2]).run(); // only close is called
            return closed.incrementAndGet();
        });
        SqlPool<Object> pool = stub(SqlPool.class, (_, _, _) -> Mono.just(session));
        SpareSessions<Object> spares = new SpareSessions<>(pool);

        for (int i = 0; i < 10; i++) {
            assertThat(spares.borrow().hasElement().toFuture()).isCompletedWithValue(true);
            spares.release(session, false, Context.empty(), () -> {});
        }

        assertThat(closed).hasValue(10);
    }
}
