package io.reactivelock.fencing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.ReplyDelay;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The rules for every guard of single records. */
public interface RecordGuardContract {
    Duration PATIENCE = Duration.ofMinutes(15);
    int ROUNDS = ReplyDelay.rounds(20, 2);

    RecordFencingGuard guard();

    /** Writes the value through the guard. */
    Mono<Void> write(String resource, FencingToken token, String value);

    /** Writes the value without the guard. */
    Mono<Void> overwrite(String resource, String value);

    /** Reads the stored value, or completes empty if the record has none. */
    Mono<String> read(String resource);

    /** Returns the number of stale writes to try. {@code -Dstale.writes=20000} raises it for a long run. */
    default int tries() {
        return Integer.getInteger("stale.writes", ReplyDelay.rounds(1_000, 40));
    }

    /** Returns the number of stale writes that run concurrently. */
    default int concurrency() {
        return 16;
    }

    static FencingToken token(long value) {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        return new FencingToken(value, new Holder(random.nextLong(), random.nextLong()));
    }

    static String newResource() {
        return "record-" + UUID.randomUUID();
    }

    private static void await(Mono<Void> call) {
        call.block(PATIENCE);
    }

    private String value(String resource) {
        return Objects.requireNonNull(read(resource).block(PATIENCE));
    }

    private void assertStale(Mono<Void> call, long highest) {
        assertThatThrownBy(() -> await(call))
                .isInstanceOfSatisfying(
                        StaleTokenException.class, e -> assertThat(e.highest()).isEqualTo(highest));
    }

    @Test
    @DisplayName("E1: a write is refused once a later holder has advanced, and changes nothing")
    default void refusesTheEarlierHolder() {
        String resource = newResource();
        FencingToken earlier = token(5);
        FencingToken later = token(9_007_199_254_740_993L);
        await(guard().advance(resource, earlier));
        await(write(resource, earlier, "one"));
        await(guard().advance(resource, later));
        assertStale(write(resource, earlier, "two"), later.value());
        assertThat(value(resource)).isEqualTo("one");
        await(write(resource, later, "three"));
        assertThat(value(resource)).isEqualTo("three");
    }

    @Test
    @DisplayName("E3: an advance accepts only a higher token, or the same token from the same holder")
    default void advanceNeedsAHigherTokenOrTheSameHolder() {
        String resource = newResource();
        FencingToken token = token(9_007_199_254_740_993L);
        await(guard().advance(resource, token));
        await(guard().advance(resource, token));
        assertStale(guard().advance(resource, token(token.value())), token.value());
        assertStale(guard().advance(resource, token(token.value() - 1)), token.value());
        await(guard().advance(resource, token(token.value() + 1)));
        assertStale(guard().advance(resource, token), token.value() + 1);
        await(guard().advance(resource, token(Long.MAX_VALUE)));
    }

    @Test
    @DisplayName("E3: the token of another lock is refused at call time")
    default void refusesTheTokenOfAnotherLock() {
        FencingToken other = new FencingToken(7, token(7).holder(), "another");
        assertThatThrownBy(() -> guard().advance(newResource(), other)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> write(newResource(), other, "one")).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    @DisplayName("E8: a write is refused if the record has no fence, or if its holder has not advanced")
    default void refusesAWriteWithoutAnAdvance() {
        String resource = newResource();
        assertPermanent(write(resource, token(7), "one"));
        assertThat(read(resource).blockOptional(PATIENCE)).isEmpty();
        FencingToken first = token(7);
        await(guard().advance(resource, first));
        await(write(resource, first, "one"));
        assertPermanent(write(resource, token(8), "two"));
        assertStale(write(resource, token(7), "two"), 7);
        assertThat(value(resource)).isEqualTo("one");
    }

    @Test
    @DisplayName("O4: after fenceOff, no token up to the value passes, and the successor does")
    default void fenceOffRejectsTokensUpToTheValue() {
        String resource = newResource();
        FencingToken holder = token(9_007_199_254_740_992L);
        await(guard().advance(resource, holder).then(write(resource, holder, "one")));
        for (long upTo : new long[] {holder.value(), holder.value(), holder.value() + 1}) {
            assertThat(guard().fenceOff(resource, upTo).block(PATIENCE)).isTrue();
            FencingToken fence = new FencingToken(upTo, FencingGuard.NOBODY);
            assertThat(guard().highestToken(resource).block(PATIENCE)).isEqualTo(fence);
            for (FencingToken late : List.of(holder, new FencingToken(upTo, holder.holder()), fence)) {
                assertStale(guard().advance(resource, late), upTo);
                assertStale(write(resource, late, "two"), upTo);
            }
        }
        assertThat(value(resource)).isEqualTo("one");
        FencingToken successor = token(holder.value() + 2);
        await(guard().advance(resource, successor).then(write(resource, successor, "three")));
        assertThat(value(resource)).isEqualTo("three");
    }

    @Test
    @DisplayName("O4: fenceOff keeps a higher fence and its holder")
    default void keepsAHigherFence() {
        String resource = newResource();
        FencingToken later = token(10);
        await(guard().advance(resource, later));
        assertThat(guard().fenceOff(resource, 9).block(PATIENCE)).isTrue();
        assertThat(guard().highestToken(resource).block(PATIENCE)).isEqualTo(later);
    }

    @Test
    @DisplayName("O4: fenceOff adds no fence to a missing or an unguarded record")
    default void addsNoFence() {
        String unguarded = newResource();
        await(overwrite(unguarded, "one"));
        for (String resource : List.of(newResource(), unguarded)) {
            assertThat(guard().fenceOff(resource, 9).block(PATIENCE)).isFalse();
            assertThat(guard().highestToken(resource).blockOptional(PATIENCE)).isEmpty();
        }
    }

    private void assertPermanent(Mono<Void> call) {
        assertThatThrownBy(() -> await(call))
                .isInstanceOfSatisfying(
                        FencingGuardException.class, e -> assertThat(e.kind()).isEqualTo(Kind.PERMANENT));
    }

    @Test
    @DisplayName("E2, D4: withLock advances before the work, and acquires a higher token after a lost counter")
    default void withLockOvertakesTheFenceAfterALostCounter() {
        String resource = newResource();
        await(guard().advance(resource, token(Long.MAX_VALUE / 2)));
        LockClient locks = LockClient.create(InMemoryLockBackend.create());
        await(guard().withLock(locks, LockRequest.of(resource), lease -> write(lease.name(), lease.token(), "one")));
        assertThat(value(resource)).isEqualTo("one");
        locks.close().block(PATIENCE);
    }

    @Test
    @Tag("long")
    @Timeout(1_800)
    @DisplayName("E1: every write that an earlier holder sends after its successor's advance is refused")
    default void acceptsNoStaleWrite() {
        StaleWriteStorm storm = new StaleWriteStorm(this);
        storm.run((resource, token) -> write(resource, token, String.valueOf(token.value())), tries());
        System.out.println(guard().getClass().getSimpleName() + ": " + storm);
        assertThat(storm.accepted.sum()).isZero();
        assertThat(storm.overwritten.sum()).isZero();
        assertThat(storm.tried.sum()).isGreaterThanOrEqualTo(tries());
    }

    @Test
    @DisplayName("E1, control: without the guard, writes of earlier holders are accepted")
    default void acceptsStaleWritesWithoutTheGuard() {
        StaleWriteStorm storm = new StaleWriteStorm(this);
        storm.run((resource, token) -> overwrite(resource, String.valueOf(token.value())), 10 * ROUNDS);
        System.out.println(guard().getClass().getSimpleName() + ", without the guard: " + storm);
        assertThat(storm.accepted.sum()).isPositive();
        assertThat(storm.overwritten.sum()).isPositive();
    }

    /** A series of holders. Each advances while its predecessor keeps writing. */
    final class StaleWriteStorm {
        final LongAdder tried = new LongAdder();
        final LongAdder accepted = new LongAdder();
        final LongAdder overwritten = new LongAdder();
        private final RecordGuardContract contract;

        StaleWriteStorm(RecordGuardContract contract) {
            this.contract = contract;
        }

        /** One write under a token. */
        interface Write {
            Mono<Void> of(String resource, FencingToken token);
        }

        void run(Write staleWrite, int tries) {
            String resource = newResource();
            FencingToken earlier = token(1);
            await(contract.guard().advance(resource, earlier));
            for (int round = 2; round <= ROUNDS + 1; round++) {
                FencingToken later = token(round);
                takeOver(resource, earlier, later, staleWrite, tries / ROUNDS);
                earlier = later;
            }
        }

        /**
         * Advances to the later token during stale writes. A write that starts before the advance has ended may
         * succeed.
         */
        private void takeOver(String resource, FencingToken earlier, FencingToken later, Write staleWrite, int tries) {
            AtomicBoolean advanced = new AtomicBoolean();
            String value = String.valueOf(later.value());
            Mono<Void> next = contract.guard()
                    .advance(resource, later)
                    .then(contract.write(resource, later, value))
                    .doOnSuccess(done -> advanced.set(true))
                    .cache();
            // Each early write changes the record, so an endless series could beat every attempt of the advance.
            int early = ReplyDelay.rounds(50, 2) * contract.concurrency();
            Mono<Void> stale = Flux.range(0, Integer.MAX_VALUE)
                    .flatMap(
                            i -> (i < early ? Mono.<Void>empty() : next)
                                    .then(Mono.defer(() -> attempt(resource, earlier, staleWrite, advanced.get()))),
                            contract.concurrency())
                    .filter(late -> late)
                    .take(tries)
                    .then();
            await(Mono.when(next, stale));
            if (!contract.value(resource).equals(value)) {
                overwritten.increment();
            }
        }

        /** Emits whether the write was sent after the advance. */
        private Mono<Boolean> attempt(String resource, FencingToken earlier, Write write, boolean late) {
            if (late) {
                tried.increment();
            }
            return write.of(resource, earlier)
                    .doOnSuccess(done -> {
                        if (late) {
                            accepted.increment();
                        }
                    })
                    .onErrorResume(FencingException.class, refused -> Mono.empty())
                    .thenReturn(late);
        }

        @Override
        public String toString() {
            return tried + " stale writes tried, " + accepted + " accepted, " + overwritten + " of " + ROUNDS
                    + " later values overwritten";
        }
    }
}
