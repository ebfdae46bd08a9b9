package io.reactivelock.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockException;
import io.reactivelock.LockRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.test.scheduler.VirtualTimeScheduler;

/**
 * Generates trees of branches that re-enter one lock, read and write. Each tree runs undisturbed, and then again with a
 * cancel or a loss in each of its milliseconds. {@code -Dreactivelock.seeds} sets the number of trees. (A15, A16)
 */
@Tag("long")
class ReentryProgramsTest {
    private static final long SEEDS = Long.getLong("reactivelock.seeds", 100);
    private static final LockRequest REQUEST =
            LockRequest.of("a").waitTime(Duration.ofMinutes(1)).reentrant();

    private enum Fault {
        NONE,
        CANCEL,
        CANCEL_OF_A_BRANCH,
        LOSS,
        CLOSE
    }

    @Test
    void noTreeLosesASaleOrLeavesATurnBehind() {
        long stopped = 0;
        for (long seed = 0; seed < SEEDS; seed++) {
            Run calm = new Run(seed, true).with(Fault.NONE, 0);
            assertThat(calm.stored).as("seed %d", seed).isEqualTo(calm.sales).isPositive();
            for (int moment = 0; moment <= calm.millis; moment++) {
                for (Fault fault : EnumSet.complementOf(EnumSet.of(Fault.NONE))) {
                    Run run = new Run(seed, true).with(fault, moment);
                    assertThat(run.stored)
                            .as("seed %d, %s at %d ms", seed, fault, moment)
                            .isEqualTo(run.sales);
                    stopped += run.sales < calm.sales ? 1 : 0;
                }
            }
        }
        assertThat(stopped).as("the runs that a fault has cut short").isGreaterThan(SEEDS);
    }

    @Test
    void branchesThatOnlyShareTheLeaseLoseSales() {
        assertThat(LongStream.range(0, 20).mapToObj(seed -> new Run(seed, false).with(Fault.NONE, 0)))
                .anyMatch(run -> run.stored < run.sales);
    }

    /** One tree in virtual time. Only its leaves sell, because a turn does not exclude its own branches. */
    private static final class Run {
        private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
        private final InMemoryLockBackend store = InMemoryLockBackend.create(time);
        private final LockClient locks =
                LockClient.create(store, LockClientOptions.defaults().scheduler(time));
        private final List<Sinks.Empty<Void>> cancels = new ArrayList<>();
        private final List<Lease> leases = new ArrayList<>();
        private final List<Throwable> errors = new ArrayList<>();
        private final SplittableRandom random;
        private final boolean takesTurns;
        private int stored;
        private int sales;
        private int millis;

        Run(long seed, boolean takesTurns) {
            this.random = new SplittableRandom(seed);
            this.takesTurns = takesTurns;
        }

        private Mono<Void> branches(int depth) {
            List<Mono<Void>> branches = Stream.generate(() -> branch(depth))
                    .limit(1 + random.nextInt(3))
                    .toList();
            return random.nextInt(4) == 0 ? Flux.concat(branches).then() : Mono.when(branches);
        }

        private Mono<Void> branch(int depth) {
            Mono<Void> work = depth < 2 && random.nextBoolean() ? branches(depth + 1) : sale();
            Function<Lease, Mono<Void>> noted = lease -> work.doFirst(() -> leases.add(lease));
            Mono<Void> entered =
                    random.nextInt(6) == 0 ? locks.tryWithLock(REQUEST, noted) : locks.withLock(REQUEST, noted);
            Sinks.Empty<Void> cancel = Sinks.empty();
            cancels.add(cancel);
            return pause().then(takesTurns ? entered : work).or(cancel.asMono());
        }

        private Mono<Void> sale() {
            Mono<Void> pause = pause();
            return Mono.fromSupplier(() -> stored).delayUntil(read -> pause).flatMap(read -> {
                stored = read + 1;
                sales++;
                return Mono.empty();
            });
        }

        private Mono<Void> pause() {
            int length = random.nextInt(3);
            return length == 0
                    ? Mono.empty()
                    : Mono.delay(Duration.ofMillis(length), time).then();
        }

        Run with(Fault fault, int moment) {
            Mono<Void> tree = branches(0);
            Disposable call = locks.withLock(REQUEST, lease -> tree).subscribe(null, errors::add);
            int salesAtTheEnd = Integer.MAX_VALUE;
            for (; !call.isDisposed(); millis++) {
                if (millis == moment && fault != Fault.NONE) {
                    disturb(fault, call);
                    time.advanceTime();
                    salesAtTheEnd = fault == Fault.CANCEL_OF_A_BRANCH ? Integer.MAX_VALUE : sales;
                }
                assertThat(millis).as("the time of a tree that must not hang").isLessThan(1_000);
                time.advanceTimeBy(Duration.ofMillis(1));
            }
            time.advanceTimeBy(Duration.ofSeconds(1));
            assertThat(sales).isLessThanOrEqualTo(salesAtTheEnd);
            assertThat(leases).noneMatch(Lease::isValid);
            assertThat(leases.stream().map(Lease::token).distinct()).hasSizeLessThan(2);
            assertThat(store.heldBy("a")).isEmpty();
            assertThat(errors).allMatch(error -> error instanceof LockException && fault.compareTo(Fault.LOSS) >= 0);
            time.dispose();
            return this;
        }

        private void disturb(Fault fault, Disposable call) {
            switch (fault) {
                case CANCEL -> call.dispose();
                case CANCEL_OF_A_BRANCH ->
                    cancels.get(random.nextInt(cancels.size())).tryEmitEmpty();
                case LOSS -> store.endLease("a");
                default -> locks.close().subscribe();
            }
        }
    }
}
