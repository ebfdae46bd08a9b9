package io.reactivelock;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.spi.WaitQueue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** The scenarios that several backends share, although each needs its own server, connections or final queries. */
public final class BackendChecks {
    private static final Duration CHECK = Duration.ofMinutes(1);
    private static final Duration LEASE = Duration.ofSeconds(30);
    private static final Duration LONG_LEASE = Duration.ofMinutes(10);

    /** This name is not valid in DNS, so Kubernetes computes its hash. */
    private static final String NAME = "Blocking";

    private BackendChecks() {}

    /** Makes each call of a backend on a non-blocking thread, and closes it. It needs a {@link BlockingCanary}. */
    public static void assertNothingBlocks(LockBackend backend) {
        useLock(backend);
        backend.notes().ifPresent(notes -> call(() -> notes.write(NAME, 1, "pod-1", LEASE)));
        backend.permits().ifPresent(permits -> {
            call(() -> permits.waitQueue().orElseThrow().signals().next());
            useLock(permits);
        });
        call(backend::close);
    }

    /** Takes a new lock, lets others try or wait for it, and renews and releases it. */
    private static void useLock(LockBackend backend) {
        Holder owner = holder();
        String name = NAME + owner;
        Function<Holder, AcquireCommand> command = holder -> new AcquireCommand(name, holder, LEASE, 0, 1);
        backend.waitQueue().ifPresent(queue -> {
            Holder leaving = holder();
            for (Holder each : List.of(owner, leaving, holder())) {
                call(() -> queue.enqueue(command.apply(each), CHECK));
            }
            call(() -> queue.leave(name, leaving));
        });
        call(() -> backend.tryAcquire(command.apply(owner)));
        call(() -> backend.tryAcquire(command.apply(holder())));

        assertThat(call(() -> backend.renew(List.of(new Renewal(name, owner, LEASE)))))
                .containsExactly(new RenewalResult.Renewed(owner, LEASE));
        assertThat(call(() -> backend.release(name, owner))).containsExactly(true);
    }

    /** Assembles and subscribes to a call on a non-blocking thread, and returns its values. */
    public static <T> List<T> call(Supplier<Publisher<T>> call) {
        return get(Flux.defer(call).subscribeOn(Schedulers.parallel()).collectList());
    }

    /** Lets three clients increment an unprotected counter under one lock, and closes them. */
    public static void assertClientsExcludeEachOther(Supplier<LockBackend> backends, int rounds) {
        List<LockClient> clients =
                Stream.generate(backends).limit(3).map(LockClient::create).toList();
        LockRequest request = LockRequest.of("a").waitTime(PATIENCE);
        int[] counter = new int[1];
        List<Long> tokens = new ArrayList<>();

        Flux.range(0, rounds)
                .flatMap(
                        i -> clients.get(i % 3).withLock(request, lease -> {
                            int read = counter[0];
                            return Mono.delay(Duration.ofNanos(1)).doOnNext(_ -> {
                                tokens.add(lease.token().value());
                                counter[0] = read + 1;
                            });
                        }),
                        60)
                .blockLast(PATIENCE);

        assertThat(counter[0]).isEqualTo(rounds);
        assertThat(tokens).hasSize(rounds).isSorted().doesNotHaveDuplicates();
        Flux.fromIterable(clients).flatMap(LockClient::close).blockLast(PATIENCE);
    }

    /**
     * Cancels attempts for 64 locks at random moments, and then compensates all of them, as the client does.
     *
     * @param isIdle tells that no call is in flight, because the client awaits an attempt before it compensates
     */
    public static void cancelAndLeave(WaitQueue queue, Duration checkInterval, Callable<Boolean> isIdle) {
        List<AcquireCommand> attempts = Stream.generate(Grants::holder)
                .limit(2_000)
                .map(holder -> new AcquireCommand("n" + (holder.high() & 63), holder, LONG_LEASE, 0, 1))
                .toList();
        Flux.fromIterable(attempts)
                .flatMap(each -> queue.enqueue(each, checkInterval).takeUntilOther(cancelOf(each.holder())), 32)
                .blockLast(PATIENCE);
        waitUntil("no call is in flight", isIdle);
        Flux.fromIterable(attempts)
                .flatMap(each -> queue.leave(each.name(), each.holder()), 32)
                .blockLast(PATIENCE);
    }

    /** Cancels within 4 ms. One attempt in eight is never cancelled, so that a slow machine sends some too. */
    private static Mono<Long> cancelOf(Holder holder) {
        return (holder.high() >> 6 & 7) == 0 ? Mono.never() : Mono.delay(Duration.ofNanos(holder.low() & 0x3fffff));
    }
}
