package io.reactivelock.quorum;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.quorum.SimulatedServers.LEASE;
import static io.reactivelock.quorum.SimulatedServers.REPLY_TIMEOUT;
import static io.reactivelock.quorum.SimulatedServers.always;
import static io.reactivelock.quorum.SimulatedServers.command;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult.Busy;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.DelegatingLockBackend;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.testkit.FaultyLockBackend;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testkit.LockFault;
import io.reactivelock.testkit.LockOperation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

class QuorumLockBackendTest {
    private final SimulatedServers servers = new SimulatedServers(3);
    private final List<FaultyLockBackend> connections = servers.connect();
    private final LockBackend quorum = servers.quorum(connections);

    @Test
    @DisplayName("A lock is held at all servers, and free at all of them after its release")
    void holdsAndFreesALockAtAllServers() {
        Holder holder = holder();
        servers.token(quorum, "a", holder);
        assertThat(servers.heldAt("a")).containsExactly(0, 1, 2);
        assertThat(servers.await(quorum.release("a", holder))).isTrue();
        assertThat(servers.heldAt("a")).isEmpty();
    }

    @Test
    @DisplayName("O3: a quorum has no directory; revoking the votes at its members ends the holder's lease")
    void hasNoDirectory() {
        assertThat(quorum.directory()).isEmpty();
        Holder holder = holder();
        servers.token(quorum, "a", holder);

        for (LockBackend member : servers.servers) {
            LockDirectory directory = member.directory().orElseThrow();
            ListedHold vote = servers.await(directory.inspect("a")).holds().get(0);
            assertThat(servers.await(directory.revoke("a", vote))).isTrue();
        }
        assertThat(servers.renew(quorum, "a", holder)).isFalse();
        assertThat(servers.await(quorum.tryAcquire(command("a", holder())))).isInstanceOf(Busy.class);
    }

    @Test
    @DisplayName("A silent server costs one reply timeout, and none after that until it answers again")
    void waitsForASilentServerOnce() {
        always(connections.get(0), LockFault.loseReply());
        long begun = servers.nanos();
        Holder holder = holder();
        servers.token(quorum, "a", holder);
        assertThat(servers.nanos() - begun)
                .isBetween(
                        REPLY_TIMEOUT.toNanos(), REPLY_TIMEOUT.plusMillis(100).toNanos());

        begun = servers.nanos();
        assertThat(servers.renew(quorum, "a", holder)).isTrue();
        assertThat(servers.await(quorum.release("a", holder))).isTrue();
        servers.token(quorum, "b", holder());
        assertThat(servers.nanos() - begun).isLessThan(Duration.ofMillis(10).toNanos());
    }

    @Test
    @DisplayName("A3: a late vote is released, because the release waits for it")
    void releasesALateVote() {
        connections.get(2).next(LockOperation.TRY_ACQUIRE, LockFault.delayRequest(Duration.ofSeconds(3)));
        Holder holder = holder();
        servers.token(quorum, "a", holder);
        assertThat(servers.await(quorum.release("a", holder))).isTrue();
        servers.time.advanceTimeBy(Duration.ofSeconds(2));
        assertThat(connections.get(2).calls(LockOperation.RELEASE)).isZero();
        servers.time.advanceTimeBy(Duration.ofSeconds(2));
        assertThat(connections.get(2).calls(LockOperation.RELEASE)).isOne();
        assertThat(servers.heldAt("a")).isEmpty();
    }

    @Test
    @DisplayName("A1: an attempt without a majority releases its votes")
    void releasesTheVotesOfAMinority() {
        servers.token(servers.servers.get(1), "a", holder());
        servers.token(servers.servers.get(2), "a", holder());
        assertThat(servers.tryAcquire(quorum, "a", holder())).isInstanceOf(Busy.class);
        assertThat(servers.heldAt("a")).containsExactly(1, 2);
    }

    @ParameterizedTest
    @EnumSource(Kind.class)
    @DisplayName("A4, A7: without a majority nothing is granted, and the error keeps the servers' kind")
    void grantsNothingWithoutAMajority(Kind kind) {
        always(connections.get(0), LockFault.refuse(kind));
        always(connections.get(2), LockFault.refuse(kind));
        Holder holder = holder();
        assertKind(kind, quorum.tryAcquire(command("a", holder)));
        assertThat(servers.heldAt("a")).isEmpty();
        assertKind(kind, quorum.release("a", holder));
    }

    @Test
    @DisplayName("A ping succeeds as long as a majority answers")
    void aPingNeedsAMajority() {
        LockBackend alive = InMemoryLockBackend.create();
        LockBackend dead = new DeadBackend();
        servers.await(QuorumLockBackend.of(dead, alive, alive).ping().thenReturn(true));
        assertKind(Kind.TRANSIENT, QuorumLockBackend.of(dead, alive, dead).ping());
    }

    private void assertKind(Kind kind, Mono<?> call) {
        assertThatThrownBy(() -> servers.await(call))
                .isInstanceOfSatisfying(
                        LockBackendException.class, e -> assertThat(e.kind()).isEqualTo(kind));
    }

    @Test
    @DisplayName("G8: a driver that throws counts as one failed server")
    void survivesADriverThatThrows() {
        always(connections.get(1), LockFault.throwError());
        Holder holder = holder();
        servers.token(quorum, "a", holder);
        assertThat(servers.renew(quorum, "a", holder)).isTrue();
        assertThat(servers.await(quorum.release("a", holder))).isTrue();
        assertThat(servers.heldAt("a")).isEmpty();
    }

    /** Two successive majorities may share only one server, and the clocks differ by more than the headroom. */
    @ParameterizedTest
    @ValueSource(ints = {3, 5})
    @DisplayName("D1: tokens rise, whichever majority gives them")
    void tokensRiseOverChangingMajorities(int count) {
        SimulatedServers several = new SimulatedServers(count);
        List<FaultyLockBackend> links = several.connect();
        Random random = new Random(count);
        several.clocks.forEach(clock -> clock.step(Duration.ofSeconds(random.nextInt(100))));
        List<Integer> order = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            order.add(i);
        }
        long last = 0;
        for (int round = 0; round < 200; round++) {
            Collections.shuffle(order, random);
            links.forEach(FaultyLockBackend::heal);
            order.subList(0, count / 2).forEach(down -> always(links.get(down), LockFault.refuse(Kind.TRANSIENT)));
            // a new client, which remembers no token
            LockBackend client = several.quorum(links);
            Holder holder = holder();
            AcquireCommand command = new AcquireCommand("a", holder, LEASE, 0, 1 + random.nextInt(20));
            Granted granted = (Granted) several.await(client.tryAcquire(command));
            assertThat(granted.token()).isGreaterThan(last);
            last = granted.token() + granted.tokens() - 1;
            assertThat(several.await(client.release("a", holder))).isTrue();
        }
    }

    @Test
    @DisplayName("B6: a lease outlives the restart of each server in turn, without its data")
    void outlivesRestartsInTurn() {
        Holder holder = holder();
        long token = servers.token(quorum, "a", holder);
        for (InMemoryLockBackend server : servers.servers) {
            server.forget();
            assertThat(servers.renew(quorum, "a", holder)).isTrue();
            assertThat(servers.heldAt("a")).containsExactly(0, 1, 2);
        }
        assertThat(servers.tryAcquire(quorum, "a", holder())).isInstanceOf(Busy.class);
        assertThat(servers.await(quorum.release("a", holder))).isTrue();
        assertThat(servers.heldAt("a")).isEmpty();
        assertThat(servers.token(quorum, "a", holder())).isGreaterThan(token);
    }

    @Test
    @DisplayName("B3: a lease that a majority has forgotten is lost and not retaken, and its remaining votes "
            + "are released")
    void losesALeaseThatAMajorityHasForgotten() {
        Holder holder = holder();
        servers.token(quorum, "a", holder);
        servers.servers.get(0).forget();
        servers.servers.get(1).forget();
        assertThat(servers.renew(quorum, "a", holder)).isFalse();
        assertThat(servers.heldAt("a")).isEmpty();
    }

    @Test
    @DisplayName("B5: a renewal that a server gets after the release does not take the lock again")
    void restoresNoVoteAfterTheRelease() {
        Holder holder = holder();
        servers.token(quorum, "a", holder);
        connections.get(2).next(LockOperation.RENEW, LockFault.delayRequest(Duration.ofMillis(50)));
        quorum.renew(List.of(new Renewal("a", holder, LEASE))).subscribe();
        assertThat(servers.await(quorum.release("a", holder))).isTrue();
        servers.time.advanceTimeBy(REPLY_TIMEOUT);
        assertThat(servers.heldAt("a")).isEmpty();
    }

    @Test
    @DisplayName("A1: a server that refuses a release is asked again, so that its vote blocks no other client")
    void repeatsTheReleaseAtOneServer() {
        Holder holder = holder();
        servers.token(quorum, "a", holder);
        connections.get(0).next(LockOperation.RELEASE, LockFault.refuse(Kind.TRANSIENT));
        connections.get(0).next(LockOperation.RELEASE, LockFault.breakOff());
        assertThat(servers.await(quorum.release("a", holder))).isTrue();
        servers.time.advanceTimeBy(REPLY_TIMEOUT);
        assertThat(servers.heldAt("a")).isEmpty();
        assertThat(connections.get(0).calls(LockOperation.RELEASE)).isEqualTo(3);
    }

    @Test
    @DisplayName("A1: a release is not repeated at a server that never voted")
    void repeatsNoReleaseAtADeadServer() {
        always(connections.get(1), LockFault.refuse(Kind.TRANSIENT));
        Holder holder = holder();
        servers.token(quorum, "a", holder);
        assertThat(servers.await(quorum.release("a", holder))).isTrue();
        servers.time.advanceTimeBy(LEASE);
        assertThat(connections.get(1).calls(LockOperation.RELEASE)).isOne();
    }

    @Test
    @DisplayName("C10: a shortened lease ends at every server, even if one missed the first request")
    void shortensALeaseAtEveryServer() {
        Holder holder = holder();
        servers.token(quorum, "a", holder);
        connections.get(0).next(LockOperation.RENEW, LockFault.refuse(Kind.TRANSIENT));
        Duration rest = REPLY_TIMEOUT;
        assertThat(servers.await(
                        quorum.renew(List.of(new Renewal("a", holder, rest))).single()))
                .isEqualTo(new RenewalResult.Renewed(holder, rest));
        servers.time.advanceTimeBy(rest.dividedBy(2));
        assertThat(servers.heldAt("a")).containsExactly(0, 1, 2);
        servers.time.advanceTimeBy(rest);
        assertThat(servers.heldAt("a")).isEmpty();
    }

    @Test
    @DisplayName("C7: connections close after the votes are released")
    void closesAfterTheLastRelease() {
        List<Integer> heldAtClose = new ArrayList<>();
        List<LockBackend> closing = new ArrayList<>(connections);
        closing.set(0, new DelegatingLockBackend(connections.get(0)) {
            @Override
            public Mono<Void> close() {
                return Mono.fromRunnable(() -> heldAtClose.addAll(servers.heldAt("a")));
            }
        });
        LockBackend closed = servers.quorum(closing);
        Holder holder = holder();
        servers.token(closed, "a", holder);
        connections.get(0).next(LockOperation.RELEASE, LockFault.delayRequest(Duration.ofMillis(100)));
        closed.release("a", holder).subscribe();
        assertThat(servers.heldAt("a")).containsExactly(0);
        servers.await(closed.close().thenReturn(true));
        assertThat(heldAtClose).isEmpty();
        assertThat(servers.heldAt("a")).isEmpty();
    }

    @Test
    @DisplayName("H13: a lease under a later ballot is not affected by other holders")
    void keepsTheBallotOfALease() {
        Holder holder = holder();
        Holder similar = new Holder(holder.high() + 1, holder.low());
        loseOnce("a", holder);
        servers.token(quorum, "a", holder);
        loseOnce("b", similar);
        assertThat(servers.renew(quorum, "a", holder)).isTrue();
        assertThat(servers.await(quorum.release("a", holder))).isTrue();
        assertThat(servers.heldAt("a")).isEmpty();
    }

    private void loseOnce(String name, Holder holder) {
        Holder rival = holder();
        servers.token(servers.servers.get(1), name, rival);
        servers.token(servers.servers.get(2), name, rival);
        assertThat(servers.tryAcquire(quorum, name, holder)).isInstanceOf(Busy.class);
        servers.await(servers.servers.get(1).release(name, rival));
        servers.await(servers.servers.get(2).release(name, rival));
    }

    @Test
    @DisplayName("H12: servers that are slow, but answer in time, agree on a token")
    void slowServersAgreeOnAToken() {
        connections.forEach(connection -> always(connection, LockFault.delayRequest(Duration.ofSeconds(3))));
        LockBackend patient =
                QuorumLockBackend.of(connections.toArray(LockBackend[]::new)).replyTimeout(Duration.ofSeconds(4));
        patient.start(servers.time);
        servers.clocks.get(1).step(Duration.ofMinutes(1));
        servers.clocks.get(2).step(Duration.ofMinutes(1));
        assertThat(servers.token(patient, "a", holder())).isPositive();
    }

    @Test
    @DisplayName("One rival wins each round if all ask the same server first; otherwise some rounds have no winner")
    void aCommonFirstServerGivesEachRoundAWinner() {
        assertThat(roundsWithoutAWinner(true)).isZero();
        assertThat(roundsWithoutAWinner(false)).isPositive();
    }

    /** Counts the rounds without a grant when six clients on separate networks try one lock at the same time. */
    private int roundsWithoutAWinner(boolean sameOrder) {
        SimulatedServers five = new SimulatedServers(5);
        Random random = new Random(1);
        int without = 0;
        for (int round = 0; round < 100; round++) {
            List<LockBackend> clients = new ArrayList<>();
            for (int client = 0; client < 6; client++) {
                List<FaultyLockBackend> links = new ArrayList<>(five.connect());
                links.forEach(link -> always(link, LockFault.delayRequest(Duration.ofMillis(random.nextInt(5)))));
                if (!sameOrder) {
                    Collections.rotate(links, client);
                }
                clients.add(five.quorum(links));
            }
            String name = "round " + round;
            long winners = five.await(Flux.fromIterable(clients)
                    .flatMap(client -> client.tryAcquire(command(name, holder())))
                    .filter(Granted.class::isInstance)
                    .count());
            assertThat(winners).isLessThan(2);
            without += winners == 0 ? 1 : 0;
        }
        return without;
    }

    @Test
    @DisplayName("A freshly restarted server grants nothing until a lease time has passed")
    void waitsAfterARestart() {
        AtomicReference<Duration> uptime = new AtomicReference<>(LEASE.minusMillis(1));
        LockBackend server = RestartDelay.of(servers.servers.get(0), Mono.fromSupplier(uptime::get), LEASE);
        assertKind(Kind.TRANSIENT, server.tryAcquire(command("a", holder())));
        assertThat(servers.heldAt("a")).isEmpty();
        uptime.set(LEASE);
        servers.token(server, "a", holder());
        assertKind(
                Kind.UNKNOWN,
                RestartDelay.of(
                                servers.servers.get(1),
                                Mono.error(new LockBackendException("a", Kind.UNKNOWN, "cut", null)),
                                LEASE)
                        .tryAcquire(command("a", holder())));
        assertThat(servers.heldAt("a")).containsExactly(0);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> RestartDelay.of(server, Mono.just(LEASE), LEASE.negated()))
                .withMessageContaining("zero or more");
    }

    @Test
    @DisplayName("A10: an even or too small number of servers, or a bad reply timeout, is rejected at call time")
    void refusesBadInput() {
        InMemoryLockBackend one = InMemoryLockBackend.create();
        assertThatIllegalArgumentException().isThrownBy(() -> QuorumLockBackend.of(one));
        assertThatIllegalArgumentException().isThrownBy(() -> QuorumLockBackend.of(one, one, one, one));
        QuorumLockBackend three = QuorumLockBackend.of(one, one, one);
        assertThatIllegalArgumentException().isThrownBy(() -> three.replyTimeout(Duration.ZERO));
        assertThatIllegalArgumentException().isThrownBy(() -> three.replyTimeout(Duration.ofDays(2)));
    }
}
