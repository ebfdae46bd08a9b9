package io.reactivelock.fencing;

import static io.reactivelock.fencing.RecordGuardContract.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.ChangesJvm;
import io.reactivelock.FencingToken;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.testkit.ContractTime;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

/** Tests the errors and observer events that all record guards share, without a server. */
@ChangesJvm("the schedulers")
class RecordFencingGuardTest {
    /** The guard times an advance on Reactor's shared scheduler, so virtual time replaces that scheduler. */
    private final VirtualTimeScheduler scheduler = VirtualTimeScheduler.getOrSet();

    private final LockClient locks = LockClient.create(
            InMemoryLockBackend.create(scheduler), LockClientOptions.defaults().scheduler(scheduler));
    private final List<String> events = new ArrayList<>();
    private final InMemoryRecordGuard guard =
            new InMemoryRecordGuard(FencingGuardOptions.defaults().grants(2).observer(new Recorder()));

    private final class Recorder implements FencingGuardObserver {
        @Override
        public void advanced(String resource, FencingToken token, Duration took) {
            events.add("advanced " + resource + " in " + took.toMillis() + " ms");
        }

        @Override
        public void refused(StaleTokenException refusal) {
            events.add("refused");
        }

        @Override
        public void retried(StaleTokenException refusal) {
            events.add("retried");
        }

        @Override
        public void failed(FencingGuardException failure) {
            events.add("failed " + failure.kind());
        }
    }

    @Test
    void lowerTokenIsStale() { // E1
        await(guard.advance("a", token(9)));

        assertThatThrownBy(() -> await(guard.write("a", token(5))))
                .hasMessage("token 5 of resource 'a' is stale: the highest is 9"
                        + "; acquire the lock again, and read the current state before you write")
                .isInstanceOfSatisfying(StaleTokenException.class, stale -> {
                    assertThat(stale.resource()).isEqualTo("a");
                    assertThat(stale.presented()).isEqualTo(5);
                    assertThat(stale.highest()).isEqualTo(9);
                });
        assertThat(events).containsExactly("advanced a in 0 ms", "refused");
    }

    @Test
    void sameTokenOfAnotherHolderIsStale() { // E3
        await(guard.advance("a", token(9)));

        assertThatThrownBy(() -> await(guard.advance("a", token(9))))
                .isInstanceOf(StaleTokenException.class)
                .hasMessage("token 9 of resource 'a' belongs to another holder, or was revoked"
                        + "; acquire the lock again, and read the current state before you write");
    }

    @Test
    void writeWithoutAnAdvanceFailsPermanently() { // E8
        assertFails(guard.write("a", token(5)), Kind.PERMANENT, "write of 'a': the record has no fence; advance first");

        await(guard.advance("a", token(5)));
        assertFails(
                guard.write("a", token(6)),
                Kind.PERMANENT,
                "write of 'a': token 6 was not advanced; the highest is 5; advance first");
    }

    @Test
    void refusalThatTheFenceDoesNotExplainIsTransient() { // E4
        FencingToken token = token(5);
        await(guard.advance("a", token));
        guard.network = write -> RecordFencingGuard.refused();

        String reason = " of 'a': the record was changed concurrently; try again";
        assertFails(guard.write("a", token), Kind.TRANSIENT, "write" + reason);
        assertFails(guard.advance("a", token(6)), Kind.TRANSIENT, "advance" + reason);
    }

    @Test
    void driverErrorIsTranslatedAndOtherErrorsPass() { // E9
        guard.network = write -> Mono.error(new IOException("no reply"));
        assertFails(guard.write("a", token(5)), Kind.UNKNOWN, "write of 'a' failed: no reply");
        assertFails(
                guard.advance("a", token(5)),
                Kind.TRANSIENT,
                "an advance is unconfirmed, and is safe to retry (advance of 'a' failed: no reply)");

        RuntimeException usersError = new IllegalStateException("bad document");
        guard.network = write -> Mono.error(usersError);
        assertThatThrownBy(() -> await(guard.write("a", token(5)))).isSameAs(usersError);
        assertThat(events).containsExactly("failed UNKNOWN", "failed TRANSIENT");
    }

    @Test
    void badResourceIsRejectedAtCallTime() { // E3
        FencingToken otherLocksToken = new FencingToken(7, token(7).holder(), "b");

        assertThatIllegalArgumentException().isThrownBy(() -> guard.advance("", token(7)));
        assertThatIllegalArgumentException().isThrownBy(() -> guard.advance("a", otherLocksToken));
        assertThatIllegalArgumentException().isThrownBy(() -> guard.write("a", otherLocksToken));
        assertThatIllegalArgumentException().isThrownBy(() -> guard.advance(Map.of()));
    }

    @Test
    void severalResourcesAdvanceOneByOneInTheOrderOfTheirNames() { // E15
        scheduler.advanceTimeBy(Duration.ofSeconds(1));
        guard.network = write -> write.delaySubscription(Duration.ofMillis(7), scheduler);

        await(guard.advance(Map.of("c", token(1), "a", token(2), "b", token(3))));

        assertThat(events).containsExactly("advanced a in 7 ms", "advanced b in 7 ms", "advanced c in 7 ms");
    }

    @Test
    void lockIsAcquiredAgainAboveTheFence() { // D4
        await(guard.advance("a", token(Long.MAX_VALUE / 2)));
        events.clear();

        Mono<String> write = guard.withLock(locks, LockRequest.of("a"), lease -> guard.write());

        assertThat(ContractTime.virtual(scheduler).await(write)).isEqualTo("written");
        assertThat(events).containsExactly("refused", "retried", "advanced a in 0 ms");
    }

    @Test
    void retriesEndAfterTheAllowedGrants() { // D4
        guard.network = write -> Mono.error(() -> new StaleTokenException("a", 1, 2, null));

        assertThatThrownBy(() -> await(guard.withLock(locks, LockRequest.of("a"), lease -> guard.write())))
                .isInstanceOf(StaleTokenException.class);
        assertThat(events).containsExactly("refused", "retried", "refused");
    }

    @Test
    void errorThatPassesTheGuardTwiceIsReportedOnce() {
        Mono<String> inner = guard.write("a", token(5));
        guard.network = write -> inner.then();

        assertThatThrownBy(() -> await(guard.write("b", token(5)))).isInstanceOf(FencingGuardException.class);
        assertThat(events).containsExactly("failed PERMANENT");
    }

    @Test
    void failingObserverDoesNotFailAnAdvance() { // G8
        InMemoryRecordGuard observed =
                new InMemoryRecordGuard(FencingGuardOptions.defaults().observer(new FencingGuardObserver() {
                    @Override
                    public void advanced(String resource, FencingToken token, Duration took) {
                        throw new AssertionError("broken observer");
                    }
                }));
        FencingToken token = token(5);

        assertThat(observed.advance("a", token).then(observed.write("a", token)).block(Duration.ZERO))
                .isEqualTo("written");
    }

    @Test
    void onErrorContinueSkipsNoRefusalOfAnAdvance() { // G11
        guard.network =
                write -> Flux.just("request").hide().concatMap(request -> write).then();
        await(guard.advance("a", token(9)));

        assertThatThrownBy(() -> await(guard.advance("a", token(5)).onErrorContinue((e, value) -> {})))
                .isInstanceOf(StaleTokenException.class);
    }

    @Test
    void fenceOffAddsNoFenceKeepsAHigherOneAndReplacesAnEqualOne() { // O4
        assertThat(guard.fenceOff("a", 5).block(Duration.ZERO)).isFalse();
        FencingToken token = token(6);
        await(guard.advance("a", token));

        assertThat(guard.fenceOff("a", 5).block(Duration.ZERO)).isTrue();
        assertThat(guard.highestToken("a").block(Duration.ZERO)).isEqualTo(token);
        assertThat(guard.fenceOff("a", 6).block(Duration.ZERO)).isTrue();
        assertThat(guard.highestToken("a").block(Duration.ZERO)).isEqualTo(new FencingToken(6, FencingGuard.NOBODY));
    }

    @Test
    void fenceOffFailsIfTheFirstAdvanceOvertakesIt() { // O4
        guard.network = replacement -> {
            guard.network = write -> write;
            return replacement.onErrorResume(
                    refusal -> guard.advance("a", token(5)).then(Mono.error(refusal)));
        };

        assertFails(
                guard.fenceOff("a", 5),
                Kind.TRANSIENT,
                "fenceOff of 'a': the record was changed concurrently; try again");
    }

    @Test
    void lostReplyOfFenceOffIsUnknownEvenUnderOnErrorContinue() { // O4, G11
        guard.network = write -> Flux.just("request")
                .hide()
                .concatMap(request -> Mono.error(new IOException("reset")))
                .then();

        assertFails(
                guard.fenceOff("a", 5).onErrorContinue((e, value) -> {}),
                Kind.UNKNOWN,
                "fenceOff of 'a' failed: reset");
        assertThat(events).containsExactly("failed UNKNOWN");
    }

    @Test
    void operatorCallsRejectBadArgumentsAtCallTime() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> guard.fenceOff("a", 0))
                .withMessage("upTo must be positive, but was 0");
        assertThatIllegalArgumentException().isThrownBy(() -> guard.fenceOff("", 1));
        assertThatIllegalArgumentException().isThrownBy(() -> guard.highestToken(""));
    }

    @Test
    void subclassWithOnlyTheAbstractMethodsCannotFenceOff() {
        RecordFencingGuard unreachable = new RecordFencingGuard(guard.options()) {
            @Override
            protected Mono<Void> raise(String resource, FencingToken token) {
                return Mono.error(new IOException("reset"));
            }

            @Override
            protected Mono<StoredFence> read(String resource) {
                return Mono.error(new IOException("reset"));
            }

            @Override
            protected Kind kind(Throwable failure) {
                return Kind.UNKNOWN;
            }
        };

        assertFails(
                unreachable.fenceOff("a", 5),
                Kind.PERMANENT,
                unreachable.getClass().getName() + " does not implement fenceOff");
        assertFails(unreachable.highestToken("a"), Kind.TRANSIENT, "highestToken of 'a' failed: reset");
        assertThat(events).containsExactly("failed PERMANENT", "failed TRANSIENT");
    }

    private void assertFails(Mono<?> call, Kind kind, String message) {
        assertThatThrownBy(() -> await(call))
                .hasMessage(message)
                .isInstanceOfSatisfying(
                        FencingGuardException.class, e -> assertThat(e.kind()).isEqualTo(kind));
    }

    private void await(Mono<?> call) {
        ContractTime.virtual(scheduler).await(call.thenReturn(true));
    }
}
