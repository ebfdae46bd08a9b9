package io.reactivelock.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.internal.AcquireRaces.PendingAcquire;
import io.reactivelock.internal.HandOffRaces.Scene;
import io.reactivelock.internal.RenewalRaces.Due;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Runs the steps of the races in both orders, because jcstress does not check that an outcome ever occurs. */
class OrdersTest {
    private static <S> List<String> orders(
            Supplier<S> scene, Consumer<S> one, Consumer<S> other, Function<S, String> outcome) {
        S first = scene.get();
        one.andThen(other).accept(first);
        S second = scene.get();
        other.andThen(one).accept(second);
        return List.of(outcome.apply(first), outcome.apply(second));
    }

    @Test
    @DisplayName("A1, A3, C7: the first event decides how an acquire ends")
    void theFirstEventEndsAnAcquire() {
        assertThat(orders(PendingAcquire::new, PendingAcquire::grant, PendingAcquire::cancel, PendingAcquire::outcome))
                .containsExactly("caller has it, lock held", "caller waits, lock free");
        assertThat(orders(
                        PendingAcquire::new, PendingAcquire::grant, PendingAcquire::deadline, PendingAcquire::outcome))
                .containsExactly("caller has it, lock held", "caller got LockBackendException, lock free");
        assertThat(orders(PendingAcquire::new, PendingAcquire::grant, PendingAcquire::dispose, PendingAcquire::outcome))
                .containsExactly("caller had it, lock free", "caller got LockClientDisposedException, lock free");
    }

    @Test
    @DisplayName("B2, F5, F10: the events before a release decide which waiter gets the lock")
    void eventsBeforeAReleaseDecideTheHandOff() {
        assertThat(orders(() -> new Scene(0), Scene::release, it -> it.second.acquire(), Scene::outcome))
                .containsExactly(
                        "second waits, third waits, lock free and asked for", "second has it, third waits, lock held");
        assertThat(orders(() -> new Scene(2), Scene::release, it -> it.second.cancel(), Scene::outcome))
                .containsExactly("second has it, third waits, lock held", "second waits, third has it, lock held");
        assertThat(orders(() -> new Scene(1), Scene::release, Scene::loseLock, Scene::outcome))
                .containsExactly(
                        "second had it, third waits, lock free", "second waits, third waits, lock free and asked for");
        assertThat(orders(() -> new Scene(1), Scene::release, Scene::expireLease, Scene::outcome))
                .containsExactly(
                        "second had it, third waits, lock free", "second waits, third waits, lock free and asked for");
    }

    @Test
    @DisplayName("B5: a round renews a held lease, and no lease that has ended")
    void aRoundRenewsOnlyHeldLeases() {
        assertThat(orders(Due::new, Due::round, Due::release, Due::outcome))
                .containsExactly("renew, then release", "release");
        assertThat(orders(Due::new, Due::round, Due::expireLease, Due::outcome))
                .containsExactly("renew, then release", "release");
    }
}
