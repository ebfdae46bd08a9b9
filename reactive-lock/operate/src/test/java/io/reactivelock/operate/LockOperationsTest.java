package io.reactivelock.operate;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.operate.Scene.LEASE_TIME;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.Permits;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.operate.RevokeStep.Kind;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.DelegatingLockBackend;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.LockListing;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testkit.LockBackendContract;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;
import reactor.test.scheduler.VirtualTimeScheduler;

class LockOperationsTest {
    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final InMemoryLockBackend server = InMemoryLockBackend.create(time);
    private final LockOperations operations = LockOperations.create(server).scheduler(time);
    private final Scene scene = Scene.held(server, "job");
    private final List<Kind> steps = new ArrayList<>();
    private final List<String> fencedOff = new ArrayList<>();

    @Test
    @DisplayName("O6: without a guard, the revocation warns, and the lock stays taken until the lease would have ended")
    void waitsWithoutAGuard() {
        start(operations.revoke(scene.revocation()));
        time.advanceTimeBy(LEASE_TIME.minusMillis(1));
        assertThat(steps).containsExactly(Kind.UNFENCED, Kind.TAKEN_OVER, Kind.WAITING);
        assertThat(server.heldBy("job"))
                .isPresent()
                .isNotEqualTo(Optional.of(scene.token().holder()));

        time.advanceTimeBy(LEASE_TIME.dividedBy(10));
        assertThat(steps).endsWith(Kind.WAITING, Kind.RELEASED, Kind.CHECKED);
        assertThat(server.heldBy("job")).isEmpty();
    }

    @Test
    @DisplayName("O5: each resource is fenced off, or reported as unfenced")
    void reportsAnUnfencedResource() {
        start(operations.guard(fences("a", "c")).revoke(scene.revocation().resources(List.of("a", "b", "c"))));
        assertThat(steps).containsExactly(Kind.FENCED, Kind.UNFENCED, Kind.FENCED, Kind.TAKEN_OVER, Kind.WAITING);
        assertThat(server.heldBy("job")).isPresent();
    }

    @Test
    @DisplayName("O6: an operator can insist, also after a first revocation has begun to wait")
    void freesAtOnceIfTheOperatorInsists() {
        start(operations.revoke(scene.revocation()));
        ListedHold standIn =
                operations.inspect("job").blockOptional().orElseThrow().holds().get(0);

        Revocation again = Revocation.of("job", standIn.holder(), standIn.token(), "the process is dead");
        assertThat(Scene.kinds(operations.revoke(again.withoutWaiting())))
                .containsExactly(Kind.UNFENCED, Kind.TAKEN_OVER, Kind.RELEASED, Kind.CHECKED);

        time.advanceTimeBy(LEASE_TIME.dividedBy(2));
        Scene successor = Scene.held(server, "job");
        time.advanceTimeBy(LEASE_TIME.multipliedBy(3).dividedBy(4));
        assertThat(steps).endsWith(Kind.CHECKED);
        assertThat(server.heldBy("job")).contains(successor.token().holder());
    }

    @Test
    @DisplayName("O6: a fence does not shorten the wait, because it stops only guarded writes")
    void waitsDespiteAFence() {
        start(operations.guard(fences("job")).revoke(scene.revocation()));
        assertThat(steps).containsExactly(Kind.FENCED, Kind.TAKEN_OVER, Kind.WAITING);
        time.advanceTimeBy(LEASE_TIME.minusMillis(1));
        assertThat(server.heldBy("job")).isPresent();
    }

    @Test
    @DisplayName("O7: a revocation is noted if the holder meets the fence and releases before the take-over")
    void notesARevocationThatTheHolderFinished() {
        Flux<RevokeStep> revocation = operations
                .guard(fences("job"))
                .revoke(scene.revocation())
                .doOnNext(step -> server.release("job", scene.token().holder()).subscribe());
        assertThat(Scene.kinds(revocation)).containsExactly(Kind.FENCED, Kind.ENDED, Kind.CHECKED);
        assertThat(operations.events().block()).hasSize(1);
    }

    @Test
    @DisplayName("O5: the check fails if the store has lost the revocation")
    void noticesALostRevocation() {
        ListedLock held = operations.inspect("job").blockOptional().orElseThrow();
        LockDirectory forgetful = new SilentDirectory() {
            @Override
            public Mono<ListedLock> inspect(String name) {
                return Mono.just(held);
            }

            @Override
            public Mono<Boolean> revoke(String name, ListedHold hold) {
                return Mono.just(true);
            }

            @Override
            public Mono<Void> release(String name, ListedHold hold) {
                return Mono.empty();
            }
        };
        LockOperations failedOver = LockOperations.create(with(Optional.of(forgetful)));
        assertThatThrownBy(
                        () -> Scene.kinds(failedOver.revoke(scene.revocation().withoutWaiting())))
                .isInstanceOf(LockBackendException.class)
                .hasMessageContaining("revoke again");
    }

    @Test
    @DisplayName("O5: a token that the store does not confirm raises no fence and frees nothing")
    void rejectsAnUnknownToken() {
        Revocation mistyped = Revocation.of("job", scene.token().holder(), Long.MAX_VALUE - 1, "a typo");
        assertThat(Scene.kinds(operations.guard(fences("job")).revoke(mistyped)))
                .containsExactly(Kind.ENDED, Kind.CHECKED);
        assertThat(fencedOff).isEmpty();
        assertThat(server.heldBy("job")).contains(scene.token().holder());
    }

    @Test
    @DisplayName("O5, G11: a guard without fenceOff stops the revocation, also under onErrorContinue")
    void stopsIfTheGuardFails() {
        FencingGuard older = new FencingGuard() {
            @Override
            public Mono<Void> advance(String resource, FencingToken token) {
                return Mono.empty();
            }

            @Override
            public FencingGuardOptions options() {
                return FencingGuardOptions.defaults();
            }
        };
        assertThatThrownBy(() -> Scene.kinds(
                        operations.guard(older).revoke(scene.revocation()).onErrorContinue((error, value) -> {})))
                .isInstanceOf(FencingGuardException.class)
                .hasMessageContaining("does not implement fenceOff");
        assertThat(server.heldBy("job")).contains(scene.token().holder());
    }

    @ParameterizedTest
    @CsvSource({"1, UNFENCED", "2, FENCED"})
    @DisplayName("O6: a holder of permits is fenced off only if it has all of them")
    void fencesOffOnlyAHolderOfAllPermits(int count, Kind first) {
        Holder holder = LockBackendContract.newHolder();
        AttemptResult grant = server.permits()
                .orElseThrow()
                .tryAcquire(new AcquireCommand("gpu", holder, LEASE_TIME, 0, 1, new Permits(count, 2)))
                .block(PATIENCE);
        long token = ((AttemptResult.Granted) Objects.requireNonNull(grant)).token();

        start(operations
                .guard(fences("gpu"))
                .permits()
                .orElseThrow()
                .revoke(Revocation.of("gpu", holder, token, "it hangs")));

        assertThat(steps).containsExactly(first, Kind.TAKEN_OVER, Kind.WAITING);
        assertThat(fencedOff.contains("gpu")).isEqualTo(first == Kind.FENCED);
        assertThat(server.heldBy("job")).contains(scene.token().holder());
    }

    @Test
    @DisplayName("O7: other operators see a revocation with its reason, even if the texts exceed a note")
    void notesTheRevocation() {
        String name = "\u20ac".repeat(170);
        String operator = "\u00e4".repeat(200);
        Scene other = Scene.held(server, name);
        start(operations.revoke(scene.revocation().by("ada")));
        assertThat(operations.events().block()).singleElement().satisfies(event -> {
            assertThat(event.kind()).isEqualTo(LockEvent.Kind.REVOKED);
            assertThat(List.of(event.name(), event.actor(), event.detail()))
                    .containsExactly("job", "ada", "the job hangs");
            assertThat(event.token()).isEqualTo(scene.token().value());
        });

        time.advanceTimeBy(Duration.ofSeconds(1));
        start(operations.revoke(
                Revocation.of(name, other.token().holder(), other.token().value(), "\ud83d\udd12".repeat(100))
                        .by(operator)));
        LockEvent latest = operations.events().blockOptional().orElseThrow().get(0);
        assertThat(latest.name()).isEqualTo(name);
        assertThat(latest.actor()).isEqualTo(operator);
        assertThat(latest.detail()).isEqualTo("\ud83d\udd12".repeat(20));
    }

    @Test
    @DisplayName("O2: a list has all locks of a prefix, over several steps")
    void listsAllLocksOfAPrefixAcrossPages() {
        List<String> names = IntStream.range(0, 350).mapToObj(i -> "order:" + i).toList();
        names.forEach(name -> Scene.held(server, name));
        assertThat(operations.list("order:").map(ListedLock::name).collectList().block())
                .containsExactlyInAnyOrderElementsOf(names);
    }

    @Test
    @DisplayName("O1: a silent store is an unknown outcome, and a store that cannot list says so")
    void reportsASilentStore() {
        LockOperations silent =
                LockOperations.create(with(Optional.of(new SilentDirectory()))).scheduler(time);
        StepVerifier.create(silent.revoke(scene.revocation()))
                .then(() -> time.advanceTimeBy(Duration.ofSeconds(30)))
                .expectErrorMatches(e -> e instanceof LockBackendException failure && failure.isOutcomeUnknown())
                .verify(PATIENCE);
        assertThat(silent.canList()).isFalse();
        assertThatThrownBy(() -> silent.list("").blockLast()).hasMessageContaining("cannot list");
    }

    @Test
    void rejectsInvalidArguments() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> LockOperations.create(with(Optional.empty())))
                .withMessageContaining("must have a directory");
        assertThatIllegalArgumentException().isThrownBy(() -> operations.inspect(""));
        assertThatIllegalArgumentException().isThrownBy(() -> operations.list("x".repeat(513)));
        assertThatIllegalArgumentException().isThrownBy(() -> operations.timeout(Duration.ZERO));
        assertThatIllegalArgumentException().isThrownBy(() -> scene.revocation().by("line\nbreak"));
        assertThatIllegalArgumentException().isThrownBy(() -> scene.revocation().by(" "));
        assertThatIllegalArgumentException().isThrownBy(() -> scene.revocation().resources(List.of()));
        assertThatIllegalArgumentException().isThrownBy(() -> scene.revocation().resources(List.of("")));
    }

    private void start(Flux<RevokeStep> revocation) {
        revocation.subscribe(step -> steps.add(step.kind()));
    }

    private LockBackend with(Optional<LockDirectory> directory) {
        return new DelegatingLockBackend(server) {
            @Override
            public Optional<LockDirectory> directory() {
                return directory;
            }
        };
    }

    /** Returns a guard that has a fence for these resources only. */
    private FencingGuard fences(String... resources) {
        return new FencingGuard() {
            @Override
            public Mono<Void> advance(String resource, FencingToken token) {
                return Mono.error(new AssertionError("an operator never advances"));
            }

            @Override
            public Mono<Boolean> fenceOff(String resource, long upTo) {
                return Mono.fromSupplier(() -> Set.of(resources).contains(resource) && fencedOff.add(resource));
            }

            @Override
            public FencingGuardOptions options() {
                return FencingGuardOptions.defaults();
            }
        };
    }

    private static class SilentDirectory implements LockDirectory {
        @Override
        public Mono<ListedLock> inspect(String name) {
            return Mono.never();
        }

        @Override
        public Optional<LockListing> listing() {
            return Optional.empty();
        }

        @Override
        public Mono<Boolean> revoke(String name, ListedHold hold) {
            return Mono.never();
        }

        @Override
        public Mono<Void> release(String name, ListedHold hold) {
            return Mono.never();
        }
    }
}
