package io.reactivelock.quorum;

import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.shared.internal.Texts;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import reactor.util.Logger;
import reactor.util.Loggers;
import reactor.util.retry.Retry;

/**
 * One server of the quorum. A call starts at once and continues even if its caller stops waiting. The caller gets an
 * answer or a failure within the reply timeout, except from {@link #connect}.
 *
 * <p>The votes and releases of one holder are sent in sequence, each after the reply to the previous call. A release
 * therefore never overtakes a vote, and a server that was silent for long keeps no vote (A3).
 */
final class QuorumMember {
    private static final Logger LOG = Loggers.getLogger(QuorumMember.class);
    private static final Duration FIRST_RETRY = Duration.ofMillis(10);

    final LockBackend backend;
    private final Duration replyTimeout;

    private final CallOrder order = new CallOrder();
    private final Sinks.Empty<Void> closed = Sinks.empty();

    private volatile Scheduler scheduler = Schedulers.parallel();
    private volatile boolean answering = true;

    QuorumMember(LockBackend backend, Duration replyTimeout) {
        this.backend = backend;
        this.replyTimeout = replyTimeout;
    }

    void start(Scheduler clientsScheduler) {
        scheduler = clientsScheduler;
        backend.start(clientsScheduler);
    }

    /** Returns whether the last reply arrived in time. */
    boolean isAnswering() {
        return answering;
    }

    Mono<MemberReply<AttemptResult>> tryAcquire(Ballot ballot, AcquireCommand command) {
        return reply(command.name(), order.call(ballot.voter, () -> vote(ballot, command)));
    }

    /** Restores a lease's missing vote at this server, unless the lease is being released (B5). */
    void restore(Ballot ballot, AcquireCommand command) {
        order.call(ballot.voter, () -> ballot.isClosed() ? Mono.empty() : vote(ballot, command))
                .subscribe(
                        result -> {},
                        e -> LOG.debug("Could not restore a lease's vote; the next renewal tries again", e));
    }

    private Mono<AttemptResult> vote(Ballot ballot, AcquireCommand command) {
        return answered(backend.tryAcquire(command))
                .doOnNext(result -> {
                    if (result instanceof Granted) {
                        mayKeep(ballot, command.leaseTime());
                    }
                })
                .doOnError(e -> {
                    if (MemberReply.kind(e) == Kind.UNKNOWN) {
                        mayKeep(ballot, command.leaseTime());
                    }
                });
    }

    /** Records that the server may keep its vote for another lease time. */
    void mayKeep(Ballot ballot, Duration leaseTime) {
        ballot.mayHaveVote(this, nanos() + leaseTime.toNanos());
    }

    private long nanos() {
        return scheduler.now(TimeUnit.NANOSECONDS);
    }

    /** Releases the vote. Retries after a failure, because a leftover vote could block all clients (A1). */
    Mono<MemberReply<Boolean>> release(String name, Ballot ballot) {
        Mono<Boolean> release = Mono.defer(() -> backend.release(name, ballot.voter));
        Mono<Boolean> retried = answered(release).doOnError(e -> sendUntilAnswered(ballot, release, Duration.ZERO));
        return reply(name, order.call(ballot.voter, () -> retried));
    }

    /**
     * Repeats an unanswered renewal that shortens the lease, so that the vote does not outlive the lease (C10). A later
     * renewal ends the retries, because it may have lengthened the vote and counted it.
     */
    void shorten(Ballot ballot, Renewal renewal) {
        Mono<RenewalResult> again = Mono.defer(() -> ballot.isRenewedFor(renewal.leaseTime())
                ? backend.renew(List.of(renewal)).singleOrEmpty()
                : Mono.empty());
        sendUntilAnswered(ballot, again, renewal.leaseTime());
    }

    /**
     * Retries the call until the server replies or the vote expires.
     *
     * @param accepted how long the vote may last without the call. The check waits for a vote that is still in flight
     */
    private void sendUntilAnswered(Ballot ballot, Mono<?> call, Duration accepted) {
        order.call(ballot.voter, () -> {
                    Duration left = Duration.ofNanos(ballot.left(this, nanos()));
                    return left.compareTo(accepted) > 0 ? untilAnswered(call, left) : Mono.empty();
                })
                .subscribe(answered -> {}, e -> LOG.debug("Could not release or shorten a vote; it will expire", e));
    }

    private Mono<Boolean> untilAnswered(Mono<?> call, Duration limit) {
        Retry backOff = Retry.backoff(Long.MAX_VALUE, FIRST_RETRY)
                .maxBackoff(replyTimeout)
                .jitter(0)
                .scheduler(scheduler)
                .filter(e -> MemberReply.kind(e) != Kind.PERMANENT);
        return answered(call)
                .delaySubscription(FIRST_RETRY, scheduler)
                .retryWhen(backOff)
                .takeUntilOther(Mono.delay(limit, scheduler))
                .takeUntilOther(closed.asMono())
                .hasElement();
    }

    /** Renews the votes. Results that arrive before an error still count. */
    Mono<MemberReply<List<RenewalResult>>> renew(List<Renewal> due) {
        List<RenewalResult> results = new ArrayList<>();
        return reply(
                due.get(0).name(),
                CallOrder.send(() -> answered(backend.renew(due)
                        .doOnNext(results::add)
                        .then(Mono.just(results))
                        .onErrorResume(e -> results.isEmpty() ? Mono.error(e) : Mono.just(results)))));
    }

    Mono<MemberReply<Boolean>> ping() {
        return ask("ping", () -> backend.ping().thenReturn(true));
    }

    /** Has no reply timeout, because a connection takes several round trips, and loads classes in a new JVM. */
    Mono<MemberReply<Boolean>> connect() {
        return asReply(CallOrder.send(() -> answered(backend.connect().thenReturn(true))));
    }

    <T> Mono<MemberReply<T>> ask(String name, Supplier<Mono<T>> question) {
        return reply(name, CallOrder.send(() -> answered(question.get())));
    }

    /** Closes the backend once all votes are released, or after the reply timeout. */
    Mono<Void> close() {
        return CallOrder.send(() -> order.ended()
                        .timeout(replyTimeout, Mono.empty(), scheduler)
                        .then(Mono.fromRunnable(closed::tryEmitEmpty))
                        .then(Mono.defer(backend::close))
                        .thenReturn(true))
                .then();
    }

    /** Marks the server as answering on any reply, even after the caller has stopped waiting. */
    private <T> Mono<T> answered(Mono<T> call) {
        return call.doOnNext(answer -> answering = true);
    }

    private <T> Mono<MemberReply<T>> reply(String name, Mono<T> call) {
        return asReply(call.timeout(replyTimeout, Mono.error(() -> silent(name)), scheduler));
    }

    private <T> Mono<MemberReply<T>> asReply(Mono<T> call) {
        return call.map(answer -> new MemberReply<>(this, answer, null)).onErrorResume(e -> {
            MemberReply<T> failed = new MemberReply<>(this, null, e);
            answering = failed.isRefused();
            return Mono.just(failed);
        });
    }

    private LockBackendException silent(String name) {
        return new LockBackendException(
                name,
                Kind.UNKNOWN,
                "a server did not reply within " + Texts.duration(replyTimeout) + "; check it, or raise replyTimeout",
                null);
    }
}
