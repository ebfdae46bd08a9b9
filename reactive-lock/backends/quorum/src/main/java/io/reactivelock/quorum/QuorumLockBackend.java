package io.reactivelock.quorum;

import io.reactivelock.Holder;
import io.reactivelock.shared.internal.Checks;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.Consistency;
import io.reactivelock.spi.LeaseTimes;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockNotes;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import reactor.core.Exceptions;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * A lock backend that grants locks by a majority of independent servers: Redlock, with rising fencing tokens.
 *
 * <pre>{@code
 * LockClient locks = LockClient.create(QuorumLockBackend.of(
 *         RedisLockBackend.create("redis://one"),
 *         RedisLockBackend.create("redis://two"),
 *         RedisLockBackend.create("redis://three")));
 * }</pre>
 *
 * <p><b>It is rarely the right choice.</b> Redis behind Sentinel is simpler, faster, and as safe with a fencing guard.
 * If no failure may grant a lock twice, use etcd or ZooKeeper. Use a quorum if you have only standalone servers and
 * locks must survive the loss of one.
 *
 * <p>All clients must list the servers in the same order. A minority may be down, silent or restarted without data. A
 * silent server costs one {@link #replyTimeout(Duration) reply timeout}; later calls do not wait for it until it
 * replies again. Waiters poll.
 *
 * <p>A quorum has no {@link #directory() directory}, even if its members have one: their votes differ in holder and
 * token, and no single step can take a lock from its holder.
 *
 * <p>Thread-safe. Closing the backend closes its members. See {@code docs/stores/others.md}.
 */
public final class QuorumLockBackend implements LockBackend {
    private static final Duration DEFAULT_REPLY_TIMEOUT = Duration.ofMillis(500);
    private static final Duration MIN_REPLY_TIMEOUT = Duration.ofMillis(1);
    private static final Duration MAX_REPLY_TIMEOUT = Duration.ofDays(1);

    private final QuorumMembers members;
    private final Ballots ballots = new Ballots();
    private final Headroom headroom;
    private final CallOrder calls = new CallOrder();
    private final LeaseTimes leaseTimes;
    /** Null unless all members keep notes. */
    private final @Nullable LockNotes notes;

    private QuorumLockBackend(List<LockBackend> backends, Duration replyTimeout) {
        headroom = new Headroom(replyTimeout);
        members = new QuorumMembers(backends.stream()
                .map(backend -> new QuorumMember(backend, replyTimeout))
                .toList());
        List<LeaseTimes> all = backends.stream().map(LockBackend::leaseTimes).toList();
        leaseTimes = new LeaseTimes(
                longest(all, LeaseTimes::shortest),
                all.stream()
                        .map(LeaseTimes::longest)
                        .min(Comparator.naturalOrder())
                        .orElseThrow(),
                longest(all, LeaseTimes::unit));
        notes = backends.stream().allMatch(backend -> backend.notes().isPresent()) ? new QuorumNotes(members) : null;
    }

    private static Duration longest(List<LeaseTimes> all, Function<LeaseTimes, Duration> part) {
        return all.stream().map(part).max(Comparator.naturalOrder()).orElseThrow();
    }

    /**
     * Creates a backend on independent servers. No server may be a replica of another.
     *
     * @param backends one backend per server, in the same order in every client; they are closed with the quorum
     * @return the backend
     * @throws IllegalArgumentException if the number of backends is below 3 or even; an even number tolerates no more
     *     failures than the odd number below it
     */
    public static QuorumLockBackend of(LockBackend... backends) {
        if (backends.length < 3 || backends.length % 2 == 0) {
            throw new IllegalArgumentException(
                    "the number of backends must be odd and at least 3, but was " + backends.length);
        }
        return new QuorumLockBackend(Stream.of(backends).toList(), DEFAULT_REPLY_TIMEOUT);
    }

    /**
     * Returns a copy with the given timeout for one server's reply. A server that times out still gets all requests,
     * but calls do not wait for it until it replies again.
     *
     * @param value 1 ms to 1 day; default 500 ms. Keep it well below your lease times, because an attempt may wait for
     *     several replies in sequence
     * @return a copy on the same members; use it instead of this backend
     * @throws IllegalArgumentException if the value is out of range
     */
    public QuorumLockBackend replyTimeout(Duration value) {
        Checks.inRange("replyTimeout", value, MIN_REPLY_TIMEOUT, MAX_REPLY_TIMEOUT);
        return new QuorumLockBackend(
                members.all().stream().map(member -> member.backend).toList(), value);
    }

    @Override
    public Mono<AttemptResult> tryAcquire(AcquireCommand command) {
        return Mono.defer(
                () -> calls.call(command.holder(), () -> new QuorumAttempt(members, ballots, headroom, command).run()));
    }

    @Override
    public Flux<RenewalResult> renew(List<Renewal> renewals) {
        return Flux.defer(() -> new QuorumRenewals(members, ballots).run(renewals));
    }

    @Override
    public Mono<Boolean> release(String name, Holder holder) {
        return Mono.defer(() -> calls.call(holder, () -> {
            Ballot ballot = ballots.current(holder);
            ballot.close();
            return members.agree(name, member -> member.release(name, ballot));
        }));
    }

    /** Returns the notes if all members keep notes. */
    @Override
    public Optional<LockNotes> notes() {
        return Optional.ofNullable(notes);
    }

    /**
     * Returns the guarantee when servers fail. A forward clock step, or a restart that loses writes, drops a vote, so
     * two clients can hold one lock. Use a fencing guard to reject the earlier holder's writes.
     *
     * <p>See Martin Kleppmann, "How to do distributed locking" (2016), and Salvatore Sanfilippo's reply "Is Redlock
     * safe?", which recommends avoiding clock steps and delaying restarts.
     *
     * @return {@link Consistency#FAILOVER_CAN_GRANT_TWICE}
     */
    @Override
    public Consistency consistency() {
        return Consistency.FAILOVER_CAN_GRANT_TWICE;
    }

    /** Returns the lease times that all members support. */
    @Override
    public LeaseTimes leaseTimes() {
        return leaseTimes;
    }

    @Override
    public void start(Scheduler scheduler) {
        headroom.start(scheduler);
        members.all().forEach(member -> member.start(scheduler));
    }

    /**
     * Completes when a majority has connected, and fails when a majority has failed. Only the members' own timeouts
     * limit the wait, because connecting takes much longer than one reply.
     */
    @Override
    public Mono<Void> connect() {
        return members.connect();
    }

    /** Completes when a majority has answered. */
    @Override
    public Mono<Void> ping() {
        return Mono.defer(() -> members.agree("ping", QuorumMember::ping)).then();
    }

    /** Asks all servers. A server that fails keeps its names until a later call. */
    @Override
    public Mono<Boolean> forgetUnused(String prefix, Duration unused) {
        return Flux.fromIterable(members.all())
                .flatMapDelayError(
                        member -> member.backend.forgetUnused(prefix, unused),
                        members.all().size(),
                        1)
                .onErrorMap(e -> Exceptions.unwrapMultiple(e).get(0))
                .reduce(false, Boolean::logicalOr);
    }

    @Override
    public Mono<Void> close() {
        return Mono.whenDelayError(
                members.all().stream().map(QuorumMember::close).toList());
    }
}
