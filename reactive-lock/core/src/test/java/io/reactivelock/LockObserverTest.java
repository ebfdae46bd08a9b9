package io.reactivelock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("LockObserver.all")
class LockObserverTest {
    private final List<String> calls = new ArrayList<>();

    @Test
    @DisplayName("adds no overhead to one observer or none")
    void addsNoWrapperForOneObserverOrNone() {
        LockObserver one = new LockObserver() {};

        assertThat(LockObserver.all()).isSameAs(LockObserver.NONE);
        assertThat(LockObserver.all(one)).isSameAs(one);
    }

    @Test
    @DisplayName("passes every event to every observer, in order")
    void passesEveryEventOn() throws ReflectiveOperationException {
        LockObserver both = LockObserver.all(recording("first"), recording("second"));
        List<Method> events = Arrays.stream(LockObserver.class.getDeclaredMethods())
                .filter(Method::isDefault)
                .toList();

        assertThat(events).isNotEmpty();
        for (Method event : events) {
            calls.clear();
            event.invoke(both, new Object[event.getParameterCount()]);
            assertThat(calls).containsExactly("first " + event.getName(), "second " + event.getName());
        }
    }

    @Test
    @DisplayName("G8: throws an observer's exception after it has called the others")
    void throwsAfterCallingAllObservers() {
        RuntimeException failure = new IllegalStateException("broken");
        LockObserver both = LockObserver.all(throwing(failure), recording("second"));

        assertThatThrownBy(() -> report(both)).isSameAs(failure);
        assertThat(calls).hasSize(1);
    }

    @Test
    @DisplayName("G8: keeps the failure of each observer, even an Error")
    void keepsEveryFailure() {
        Error first = new NoClassDefFoundError("first");
        RuntimeException second = new IllegalStateException("second");
        LockObserver all = LockObserver.all(throwing(first), throwing(second), recording("third"));

        assertThatThrownBy(() -> report(all))
                .satisfies(thrown -> assertThat(thrown.getSuppressed()).containsExactly(first, second));
        assertThat(calls).hasSize(1);
    }

    private static void report(LockObserver observer) {
        observer.renewalRound(new LockObserver.RenewalRound(1, 1, 0, 0, Duration.ZERO));
    }

    private LockObserver recording(String name) {
        return observer((proxy, event, arguments) -> calls.add(name + ' ' + event.getName()));
    }

    private static LockObserver throwing(Throwable failure) {
        return observer((proxy, event, arguments) -> {
            throw failure;
        });
    }

    private static LockObserver observer(InvocationHandler handler) {
        Class<LockObserver> type = LockObserver.class;
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }
}
