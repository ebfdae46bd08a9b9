package io.reactivelock.quarkus.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quarkus.scheduler.Scheduled;
import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.quarkus.Locked;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LockedMethodTest {
    private final LockedMethod transfer = LockedMethod.of(
            Fixtures.method(Bank.class, "transfer"),
            Fixtures.settings("reactive-lock.defaults.lease-time=45", "reactive-lock.defaults.wait-time=1s").defaults);

    interface Bank {
        @Locked(
                value = {"account:{from}", "account:{to}"},
                waitTime = "2h",
                maxHold = "PT3H",
                holdAtLeast = "20s")
        void transfer(String from, String to);

        @Locked(
                value = {"item:{skus}:stock", "shelf:{shelves}"},
                each = true)
        void sell(List<?> skus, int[] shelves);

        @Scheduled(every = "1h")
        @Scheduled(every = "2h")
        @Locked("report")
        void report();

        @Locked(value = "export", permits = "3")
        void export();
    }

    @Test
    void takesEachLockOnceInNameOrder() {
        assertThat(requests("b", "a")).extracting(LockRequest::name).containsExactly("account:a", "account:b");
        assertThat(requests("a", "a")).extracting(LockRequest::name).containsExactly("account:a");
    }

    @Test
    void attributesOverrideTheDefaults() {
        LockRequest request = requests("a", "b").get(0);

        assertThat(request.leaseTime()).hasSeconds(45);
        assertThat(request.waitTime()).hasHours(2);
        assertThat(request.maxHold()).contains(Duration.ofHours(3));
        assertThat(request.holdAtLeast()).contains(Duration.ofSeconds(20));
    }

    @Test
    void limitsACallToAnHourAndAJobToADay() {
        LockedMethod report = LockedMethod.of(Fixtures.method(Bank.class, "report"), LockRequest.of("defaults"));

        assertThat(sell(List.of("pear")).get(0).maxHold()).contains(Duration.ofHours(1));
        assertThat(report.options().maxHold()).contains(Duration.ofHours(24));
    }

    @Test
    void takesAShareOfAFixedLimit() {
        LockRequest defaults = LockRequest.of("defaults");
        LockedMethod export = LockedMethod.of(Fixtures.method(Bank.class, "export"), defaults);

        assertThat(export.locksFor(new Object[0]).request(0).permits())
                .isEqualTo(defaults.permits(3).permits());
    }

    @Test
    void waitTimesDoNotAddUp() {
        long hour = TimeUnit.HOURS.toNanos(1);
        List<LockRequest> requests = requests("a", "b");

        assertThat(new CallLocks(requests, List.of(), System.nanoTime() - hour)
                        .request(1)
                        .waitTime())
                .isLessThanOrEqualTo(Duration.ofHours(1));
        assertThatThrownBy(() -> new CallLocks(requests, List.of(), System.nanoTime() - 2 * hour).request(1))
                .isInstanceOf(LockTimeoutException.class);
    }

    @Test
    void takesALockForEachElement() {
        assertThat(sell(List.of("pear", "apple", "pear"), 2))
                .extracting(LockRequest::name)
                .containsExactly("item:apple:stock", "item:pear:stock", "shelf:2");
        assertThat(sell(List.of(), IntStream.range(0, 100).toArray())).hasSize(100);
        assertThatThrownBy(() -> sell(List.of(), IntStream.range(0, 101).toArray()))
                .hasMessageContaining("more than 100");
        assertThatThrownBy(() -> sell(List.of())).hasMessageContaining("has no lock");
        assertThatThrownBy(() -> sell(Arrays.asList("a", null))).hasMessageContaining("must not be null");
        assertThatThrownBy(() -> sell(List.of(1.5))).hasMessageContaining("has the type Double");
    }

    private static List<LockRequest> sell(List<?> skus, int... shelves) {
        return LockedMethod.of(Fixtures.method(Bank.class, "sell"), LockRequest.of("defaults"))
                .locksFor(new Object[] {skus, shelves})
                .requests();
    }

    private List<LockRequest> requests(Object... arguments) {
        return transfer.locksFor(arguments).requests();
    }
}
