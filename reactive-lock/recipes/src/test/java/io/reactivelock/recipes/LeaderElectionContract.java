package io.reactivelock.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.Lease;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LockRequest;
import io.reactivelock.testkit.LockFault;
import io.reactivelock.testkit.LockOperation;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** The rules of leader election, on any backend. */
interface LeaderElectionContract extends RecipeContract {
    /** One candidate and the terms that it has won. */
    final class Candidate {
        final Queue<Lease> terms = new ConcurrentLinkedQueue<>();
        private final Sinks.One<Lease> failure = Sinks.one();
        final Disposable campaign;

        Candidate(LeaderElection election, LockRequest request) {
            campaign = election.campaign(request).subscribe(terms::add, failure::tryEmitError);
        }

        Mono<Lease> term(int number) {
            return Mono.defer(() ->
                            Mono.justOrEmpty(terms.stream().skip(number - 1L).findFirst()))
                    .takeUntilOther(failure.asMono());
        }

        Mono<Lease> lastTerm() {
            return term(terms.size());
        }

        Mono<Boolean> stepDown() {
            return lastTerm().flatMap(Lease::release);
        }
    }

    @Test
    @DisplayName("I2: candidates lead in turn; a leader that steps down queues last, and each term has a higher token")
    default void leadsInTurn() {
        try (RecipeScene scene = new RecipeScene(this)) {
            LockRequest request = scene.request("a");
            Candidate one = new Candidate(LeaderElection.create(scene.first, "one"), request);
            Lease first = scene.until(() -> one.term(1), term -> true);
            Candidate two = new Candidate(LeaderElection.create(scene.second, "two"), request);
            assertThat(two.terms).isEmpty();

            // the first candidate may win again before the second has joined the queue
            Lease second = scene.until(() -> one.stepDown().then(two.term(1)), term -> true);
            assertThat(second.token().value()).isGreaterThan(first.token().value());
            two.campaign.dispose();

            Lease third = scene.until(one::lastTerm, Lease::isValid);
            assertThat(third.token().value()).isGreaterThan(second.token().value());
            one.campaign.dispose();
            scene.awaitFree("a");
        }
    }

    @Test
    @DisplayName("I3: any client can query the leader, and gets no result after the leader has stepped down")
    default void reportsTheCurrentLeader() {
        try (RecipeScene scene = new RecipeScene(this)) {
            LockRequest request = scene.request("a");
            LeaderElection onlooker = LeaderElection.create(scene.second, "two");
            assertThat(scene.await(onlooker.leader(request).hasElement())).isFalse();
            Candidate one = new Candidate(LeaderElection.create(scene.first, "one"), request);
            Leader leader = scene.until(() -> onlooker.leader(request), there -> true);
            assertThat(leader.instance()).isEqualTo("one");
            assertThat(leader.token())
                    .isEqualTo(
                            scene.until(() -> one.term(1), term -> true).token().value());

            one.campaign.dispose();
            scene.until(() -> onlooker.leader(request).hasElement(), there -> !there);
        }
    }

    @Test
    @DisplayName("I2, B7: a loss cancels the term's work before another candidate leads, and the old leader "
            + "campaigns again")
    default void cancelsTheWorkOnALossAndCampaignsAgain() {
        try (RecipeScene scene = new RecipeScene(this)) {
            LockRequest request = scene.request("a");
            Sinks.Empty<Void> cutOff = Sinks.empty();
            AtomicBoolean isHealed = new AtomicBoolean();
            // a term's lease becomes short only when its renewals fail, so no slow step can end it sooner
            Function<Lease, Mono<Boolean>> shorten = term ->
                    cutOff.asMono().then(Mono.defer(() -> isHealed.get() ? Mono.empty() : term.renewFor(leaseTime())));
            AtomicInteger started = new AtomicInteger();
            AtomicInteger working = new AtomicInteger();
            Disposable one = LeaderElection.create(scene.first, "one")
                    .lead(
                            request,
                            term -> shorten.apply(term)
                                    .thenMany(Flux.never())
                                    .doOnSubscribe(begun -> {
                                        started.incrementAndGet();
                                        working.incrementAndGet();
                                    })
                                    .doOnCancel(working::decrementAndGet))
                    .subscribe();
            scene.until(() -> Mono.fromSupplier(started::get), terms -> terms == 1);

            scene.network.always(LockOperation.RENEW, LockFault.refuse(Kind.TRANSIENT));
            cutOff.tryEmitEmpty();
            int workingThen = scene.await(LeaderElection.create(scene.second, "two")
                    .lead(request, term -> Mono.fromSupplier(working::get))
                    .next());
            assertThat(workingThen).isZero();

            isHealed.set(true);
            scene.network.heal();
            scene.until(() -> Mono.fromSupplier(started::get), terms -> terms >= 2);
            one.dispose();
            scene.until(() -> Mono.fromSupplier(working::get), left -> left == 0);
            scene.awaitFree("a");
        }
    }

    @Test
    @DisplayName("I2: an error of the work ends the term and the result, even if it is the failure of another lock")
    default void theTermEndsWithItsWork() {
        try (RecipeScene scene = new RecipeScene(this)) {
            LeaderElection election = LeaderElection.create(scene.first, "one");
            LockBackendException failure =
                    new LockBackendException(scene.name("b"), Kind.TRANSIENT, "too many wait", null);
            assertThatThrownBy(() -> scene.await(election.lead(scene.request("a"), term -> Mono.error(failure))
                            .next()))
                    .isSameAs(failure);
            assertThat(scene.await(election.lead(scene.request("a"), term -> Flux.just(1, 2))
                            .collectList()))
                    .containsExactly(1, 2);
            scene.awaitEnd(election.lead(
                            scene.request("a"),
                            term -> Flux.never()
                                    .doOnSubscribe(begun -> term.release().subscribe()))
                    .then());
            scene.awaitFree("a");
        }
    }

    @Test
    @DisplayName("I2: a candidate waits for longer than its wait time")
    default void keepsWaitingBeyondTheWaitTime() {
        try (RecipeScene scene = new RecipeScene(this)) {
            Lease held = scene.await(scene.second.acquire(scene.request("a")));
            AtomicInteger asked = new AtomicInteger();
            LeaderElection.create(scene.first, "one")
                    .lead(scene.request("a").waitTime(Duration.ofMillis(100)), term -> Mono.just(1))
                    .subscribe(asked::addAndGet);
            scene.awaitEnd(Mono.delay(Duration.ofMillis(350), scene.time.scheduler()));
            scene.await(held.release());
            scene.until(() -> Mono.fromSupplier(asked::get), led -> led == 1);
        }
    }

    @Test
    @DisplayName("I4, A3: a cancel at any moment leaves no leader")
    default void aCancelLeavesNoLeader() {
        try (RecipeScene scene = new RecipeScene(this)) {
            LeaderElection one = LeaderElection.create(scene.first, "one");
            LeaderElection two = LeaderElection.create(scene.second, "two");
            AtomicInteger turn = new AtomicInteger();
            scene.cancelAtAnyMoment(
                    cancels(),
                    () -> (turn.incrementAndGet() % 2 == 0 ? one : two).campaign(scene.request("a" + turn.get() % 8)));
            for (int i = 0; i < 8; i++) {
                scene.awaitFree("a" + i);
            }
        }
    }
}
