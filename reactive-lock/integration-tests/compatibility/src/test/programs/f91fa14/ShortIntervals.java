import io.reactivelock.*;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

public class ShortIntervals {
    public static void main(String[] arguments) {
        hold(Duration.ofMillis(10), Duration.ofMillis(1)); // prints kept PT0.01S
        hold(Duration.ofMillis(100), Duration.ofMillis(5)); // prints kept PT0.1S
        hold(Duration.ofDays(1), Duration.ofSeconds(9)); // prints kept PT24H
    }

    static void hold(Duration leaseTime, Duration interval) {
        VirtualTimeScheduler time = VirtualTimeScheduler.create();
        LockClient locks = LockClient.create(InMemoryLockBackend.create(time), LockClientOptions.defaults().scheduler(time));
        locks.withLock(
                        LockRequest.of("job").renewalInterval(interval).leaseTime(leaseTime),
                        lease -> Mono.delay(leaseTime.multipliedBy(2), time))
                .subscribe(done -> System.out.println("kept " + leaseTime));
        time.advanceTimeBy(leaseTime.multipliedBy(3));
    }
}
