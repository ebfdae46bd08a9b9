package io.reactivelock.fencing;

import static io.reactivelock.fencing.RecordGuardContract.PATIENCE;
import static io.reactivelock.fencing.RecordGuardContract.newResource;
import static io.reactivelock.fencing.RecordGuardContract.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.FencingToken;
import io.reactivelock.testservers.LostReplies;
import io.reactivelock.testservers.LostReplies.Trial;
import io.reactivelock.testservers.Refusal;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Predicate;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Signal;
import reactor.util.retry.Retry;

/** Tests of a record guard when a request takes effect and loses its reply, and a repeat may be refused. */
public interface RecordGuardLostReplyContract {
    TcpProxy proxy();

    /** Returns the guard under test, which connects only through the proxy. */
    RecordFencingGuard guard();

    /** Returns a guard of the same records that bypasses the proxy. */
    RecordFencingGuard direct();

    /** Adds one to the record through {@link #guard()}. A guard without such a write stores the number 1. */
    Mono<Void> increment(String resource, FencingToken token);

    /** Reads the record's number without the proxy. The result is 0 or empty before the first increment. */
    Mono<Long> count(String resource);

    /** Returns the states in which the server rejects a repeated request. The contract adds the network's refusal. */
    List<Refusal> refusals();

    @Test
    @DisplayName("A12: a write with a lost reply has one effect, or an unknown outcome and at most one")
    default void reportsTheEffectOfAWrite() {
        AtomicReference<String> current = new AtomicReference<>("");
        List<Refusal> refusals = new ArrayList<>(refusals());
        refusals.add(new Refusal("a successor", () -> advance(direct(), current.get(), token(8)), () -> {}));

        new LostReplies(proxy(), refusals).run(() -> {
            String resource = newResource();
            current.set(resource);
            FencingToken token = token(7);
            advance(guard(), resource, token);
            return new Trial<>(increment(resource, token), outcome -> {
                long count = count(resource).blockOptional(PATIENCE).orElse(0L);
                assertThat(count).as("the number of effects").isLessThanOrEqualTo(1);
                assertTruthful(outcome, count == 1, FencingGuardException::isOutcomeUnknown);
            });
        });
    }

    @Test
    @DisplayName("A12: an advance with a lost reply succeeds or is reported as unconfirmed, if it raised the fence")
    default void reportsTheEffectOfAnAdvance() {
        raiseFences(resource -> guard().advance(resource, token(8)), failure -> {
            assertThat(failure.isOutcomeUnknown()).isFalse();
            return failure.isTransient() && String.valueOf(failure.getMessage()).contains("unconfirmed");
        });
    }

    @Test
    @DisplayName("A12, O4: fenceOff with a lost reply succeeds or has an unknown outcome, if it raised the fence")
    default void reportsTheEffectOfFenceOff() {
        raiseFences(
                resource -> guard().fenceOff(resource, 8)
                        .doOnNext(found -> assertThat(found).isTrue())
                        .then(),
                FencingGuardException::isOutcomeUnknown);
    }

    private void raiseFences(
            Function<String, Mono<Void>> raiseToEight, Predicate<FencingGuardException> mayHaveEffect) {
        new LostReplies(proxy(), refusals()).run(() -> {
            String resource = newResource();
            advance(guard(), resource, token(7));
            return new Trial<>(raiseToEight.apply(resource), outcome -> {
                FencingToken fence =
                        untilAnswered(direct().highestToken(resource)).block(PATIENCE);
                assertTruthful(outcome, Objects.requireNonNull(fence).value() == 8, mayHaveEffect);
            });
        });
    }

    private static void assertTruthful(
            Signal<Void> outcome, boolean hadEffect, Predicate<FencingGuardException> mayHaveEffect) {
        if (!(outcome.getThrowable() instanceof FencingGuardException failure && mayHaveEffect.test(failure))) {
            assertThat(hadEffect).as("the call had an effect").isEqualTo(outcome.isOnComplete());
        }
    }

    private static void advance(RecordFencingGuard guard, String resource, FencingToken token) {
        untilAnswered(guard.advance(resource, token)).block(PATIENCE);
    }

    private static <T> Mono<T> untilAnswered(Mono<T> call) {
        return call.retryWhen(Retry.fixedDelay(1_000, Duration.ofMillis(100))
                .filter(e -> e instanceof FencingGuardException failure && failure.isTransient()));
    }
}
