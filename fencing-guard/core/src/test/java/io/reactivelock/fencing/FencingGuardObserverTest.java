package io.reactivelock.fencing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.fencing.internal.turns.GuardObservation;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("FencingGuardObserver.all")
class FencingGuardObserverTest {
    private final List<String> calls = new ArrayList<>();

    @Test
    @DisplayName("adds no overhead to one observer or none")
    void wrapsNeitherASingleObserverNorNone() {
        FencingGuardObserver one = new FencingGuardObserver() {};

        assertThat(FencingGuardObserver.all()).isSameAs(FencingGuardObserver.NONE);
        assertThat(FencingGuardObserver.all(one)).isSameAs(one);
    }

    @Test
    @DisplayName("passes every event to every observer, in order")
    void passesEveryEventOn() throws ReflectiveOperationException {
        FencingGuardObserver both = FencingGuardObserver.all(recording("first"), recording("second"));
        List<Method> events = Arrays.stream(FencingGuardObserver.class.getDeclaredMethods())
                .filter(Method::isDefault)
                .toList();

        assertThat(events).isNotEmpty();
        for (Method event : events) {
            calls.clear();
            event.invoke(
                    both,
                    Arrays.stream(event.getParameterTypes())
                            .map(type -> type == long.class ? Long.valueOf(1) : null)
                            .toArray());
            assertThat(calls).containsExactly("first " + event.getName(), "second " + event.getName());
        }
    }

    @Test
    @DisplayName("G8: throws an observer's exception after it has called the others")
    void throwsAfterCallingTheOtherObservers() {
        RuntimeException failure = new IllegalStateException("broken");
        FencingGuardObserver both = FencingGuardObserver.all(throwing(failure), recording("second"));

        assertThatThrownBy(() -> report(both)).isSameAs(failure);
        assertThat(calls).hasSize(1);
    }

    @Test
    @DisplayName("G8: keeps the failure of each observer, even an Error")
    void keepsEveryFailure() {
        Error first = new NoClassDefFoundError("first");
        RuntimeException second = new IllegalStateException("second");
        FencingGuardObserver all = FencingGuardObserver.all(throwing(first), throwing(second), recording("third"));

        assertThatThrownBy(() -> report(all))
                .satisfies(thrown -> assertThat(thrown.getSuppressed()).containsExactly(first, second));
        assertThat(calls).hasSize(1);
    }

    @Test
    @DisplayName("G8: an ended session reaches each observer, and their failures do not reach the guard")
    void reportsAnEndedSession() {
        FencingGuardObserver both = FencingGuardObserver.all(
                throwing(new IllegalStateException("broken")),
                observer((proxy, event, arguments) -> calls.add(event.getName() + Arrays.toString(arguments))));

        GuardObservation.of(FencingGuardOptions.defaults().observer(both)).sessionEnded("item:1", 4711);

        assertThat(calls).containsExactly("sessionEnded[item:1, 4711]");
    }

    private static void report(FencingGuardObserver observer) {
        observer.refused(new StaleTokenException("item:1", 1, 2, null));
    }

    private FencingGuardObserver recording(String name) {
        return observer((proxy, event, arguments) -> calls.add(name + ' ' + event.getName()));
    }

    private static FencingGuardObserver throwing(Throwable failure) {
        return observer((proxy, event, arguments) -> {
            throw failure;
        });
    }

    private static FencingGuardObserver observer(InvocationHandler handler) {
        Class<FencingGuardObserver> type = FencingGuardObserver.class;
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }
}
