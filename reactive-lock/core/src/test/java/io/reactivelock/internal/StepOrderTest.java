package io.reactivelock.internal;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockObserver;
import io.reactivelock.LockRequest;
import java.lang.management.ManagementFactory;
import java.lang.management.MonitorInfo;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.test.scheduler.VirtualTimeScheduler;

/** The order of a step's effects, and events that arrive between the steps of a release. */
class StepOrderTest {
    private static final LockRequest REQUEST = LockRequest.of("a")
            .leaseTime(ofSeconds(10))
            .waitTime(ofSeconds(20))
            .renewalInterval(ofSeconds(3))
            .driftMargin(ofMillis(100));

    @AutoClose("dispose")
    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();

    private final LockClientOptions options = LockClientOptions.defaults().scheduler(time);
    private final List<Lease> leases = new ArrayList<>();
    private Runnable beforeRelease = () -> {};

    private final ScriptedBackend backend = new ScriptedBackend() {
        @Override
        public Mono<Boolean> release(String name, Holder holder) {
            beforeRelease.run();
            return super.release(name, holder);
        }
    };

    private final LockClient client = LockClient.create(backend, options);

    private Lease acquired() {
        client.acquire(REQUEST).subscribe(leases::add);
        backend.granted(0, 7);
        return leases.get(0);
    }

    @Test
    void anAcquireDoesNotOvertakeAReleaseThatIsBeingSent() {
        Lease lease = acquired();
        beforeRelease = () -> client.acquire(REQUEST).subscribe(leases::add);

        lease.release().subscribe();

        assertThat(backend.log).containsExactly("try", "release", "try");
    }

    @Test // C7
    void closingWaitsForAReleaseThatHasNotBeenSentYet() {
        Lease lease = acquired();
        lease.lost().subscribe(loss -> {}, e -> {}, () -> client.close().subscribe());

        lease.release().subscribe();
        assertThat(backend.log).containsExactly("try", "release");

        backend.releases.get(0).tryEmitValue(true).orThrow();
        assertThat(backend.log).containsExactly("try", "release", "dispose");
    }

    @Test // A4
    void aCompensationIsSentBeforeTheSubscriberLearnsOfTheFailure() {
        client.tryAcquire(REQUEST).subscribe(leases::add, e -> backend.log.add("error"));

        backend.failed(0, Kind.UNKNOWN);

        assertThat(backend.log).containsExactly("try", "release", "error");
    }

    @Test // F7
    void aBackendThatRepliesAtOnceGrantsWithinAnyWaitTime() {
        backend.onAttempt = attempt -> backend.granted(attempt, 7);
        LockObserver slow = new LockObserver() {
            @Override
            public void acquireStarted(Acquire acquire) {
                time.advanceTimeBy(ofMillis(2));
            }
        };

        LockClient.create(backend, options.observer(slow))
                .acquire(REQUEST.waitTime(ofMillis(1)))
                .subscribe(leases::add);

        assertThat(leases).hasSize(1);
    }

    @Test // G6, G8
    void noForeignCodeRunsUnderAMonitor() {
        MonitorWatch watch = new MonitorWatch();
        backend.onAttempt = attempt -> watch.note("attempt");
        beforeRelease = () -> watch.note("release");
        LockClient watched = LockClient.create(
                backend,
                options.scheduler(watch.around(Scheduler.class, time))
                        .observer(watch.around(LockObserver.class, new LockObserver() {})));
        Stream.of(REQUEST, REQUEST, REQUEST, REQUEST.waitTime(ofSeconds(1)))
                .forEach(request -> watched.acquire(request)
                        .doOnEach(signal -> watch.note("subscriber"))
                        .subscribe(leases::add, e -> {}));

        backend.busy(0, ofMillis(1));
        time.advanceTimeBy(ofMillis(20));
        backend.granted(1, 7, 2, false);
        leases.get(0).release().subscribe();
        time.advanceTimeBy(ofSeconds(11));
        backend.releases.forEach(release -> release.tryEmitError(new IllegalStateException("cut")));
        watched.close().subscribe();
        time.advanceTimeBy(ofSeconds(11));

        assertThat(watch.calls).contains("now", "schedule", "attempt", "release", "subscriber", "leaseLost");
        assertThat(watch.underMonitor).isEmpty();
    }

    @Test
    void theWatchDetectsAHeldMonitor() { // the control
        MonitorWatch watch = new MonitorWatch();
        synchronized (watch) {
            watch.note("control");
        }
        assertThat(watch.underMonitor).hasSize(1);
    }

    /** Records the calls that happen while this thread holds a monitor of the engine's package. */
    private static final class MonitorWatch {
        final Set<String> calls = new TreeSet<>();
        final Set<String> underMonitor = new TreeSet<>();

        void note(String call) {
            calls.add(call);
            long[] thread = {Thread.currentThread().threadId()};
            Stream.of(ManagementFactory.getThreadMXBean()
                            .getThreadInfo(thread, true, false)[0]
                            .getLockedMonitors())
                    .map(MonitorInfo::getClassName)
                    .filter(name -> name.startsWith(NamedLock.class.getPackageName()))
                    .forEach(name -> underMonitor.add(call + " under " + name));
        }

        <T> T around(Class<T> type, T target) {
            return type.cast(Proxy.newProxyInstance(
                    type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                        note(method.getName());
                        Object result = method.invoke(target, arguments);
                        return result instanceof Scheduler.Worker worker
                                ? around(Scheduler.Worker.class, worker)
                                : result;
                    }));
        }
    }
}
