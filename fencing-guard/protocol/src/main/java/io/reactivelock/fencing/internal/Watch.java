package io.reactivelock.fencing.internal;

import io.reactivelock.sql.internal.Doubts;
import io.reactivelock.sql.internal.Lender;
import io.reactivelock.sql.internal.NoConnectionException;
import io.reactivelock.sql.internal.ReplyTimeouts;
import io.reactivelock.sql.internal.Wire;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Ends the connections of one pool whose packets vanish. A statement may run for any length of time, so no timer decides.
 * Once a call has made no progress for two seconds, the watch asks the server over another connection. It sends nothing
 * on the suspect. Thread-safe. (G13)
 *
 * <pre>
 * the server                                          the watch
 * --------------------------------------------------  --------------------------------------------------------
 * has a session that works                            asks again in four seconds
 * waits for the client, or has no such session        resets the socket at the third answer, and ends the session
 * is a node of a cluster, and has no such session     resets the socket after the lease's remaining time
 * does not answer                                     resets the socket after that time, or soon after a loss
 * cannot be asked, as behind an exhausted pool        warns, and goes on asking
 * </pre>
 */
public final class Watch {

    private static final Logger LOG = Loggers.getLogger(Watch.class);

    /** The questions that may be on their way. Some hang until their driver's timeout after the network has healed. */
    private static final int MOST_QUESTIONS = 4;

    /** The server's silence is forgotten after this time without a question. */
    private static final Duration MEMORY = Duration.ofSeconds(15);

    /** The wait for an answer on a pooled connection, which may be dead itself. */
    private static final Duration OVER_POOL = Duration.ofSeconds(3);

    /** The factor for the patience behind a load balancer, where only some questions reach the suspect's node. */
    private static final int BALANCED = 10;

    private final ProbeSource<?> pool;
    private final Lookout lookout;
    private final Duration replyTimeout;
    private final Doubts doubts;
    private final Set<Waits> watched = ConcurrentHashMap.newKeySet();
    private final Consumer<Waits> onBusy = this::add;
    private final Consumer<Waits> onIdle = watched::remove;

    /** The scheduler of the next tick. A tick ends with its scheduler, which an application can replace. */
    private final AtomicReference<@Nullable Scheduler> timer = new AtomicReference<>();

    // Guarded by this
    private final Map<Waits, Suspicion> suspicions = new HashMap<>();
    private int questions;
    private long unanswered;
    private long lastQuestionMillis;
    private boolean hasFailedQuestion;
    private boolean isBalanced;
    private boolean hasWarned;

    Watch(ProbeSource<?> pool, Lookout lookout, Duration replyTimeout, Doubts doubts) {
        this.pool = pool;
        this.lookout = lookout;
        this.replyTimeout = replyTimeout;
        this.doubts = doubts;
    }

    /** Returns the waits of one borrower of a connection. */
    public Waits on(Line line) {
        return new Waits(line, line::cut, onBusy, onIdle);
    }

    /** Returns a wait for a connection, which ends with the callback if the server is unreachable. */
    public Waits forConnection(Runnable giveUp) {
        return new Waits(null, giveUp, onBusy, onIdle);
    }

    /** Cancels a request for a connection, and fails, if the server stays unreachable for the time of a lease. */
    public <T> Mono<T> limit(Mono<T> borrow, Supplier<Duration> lease) {
        return new Mono<>() {
            @Override
            public void subscribe(CoreSubscriber<? super T> actual) {
                CountedRequest<T> request = new CountedRequest<>(actual);
                Waits waits = forConnection(request::giveUp);
                waits.under(lease);
                request.start(borrow, waits);
            }
        };
    }

    private void add(Waits waits) {
        watched.add(waits);
        keepTicking();
    }

    /** Schedules one tick for the whole pool, and only while a call waits, so that an idle guard keeps no timer. */
    private void keepTicking() {
        Scheduler known = timer.get();
        Scheduler current = Schedulers.parallel();
        if (known != current && !watched.isEmpty() && timer.compareAndSet(known, current)) {
            current.schedule(() -> tick(current), 1, TimeUnit.SECONDS);
        }
    }

    /** A connection that is due for a question, with the evidence that the answer will add to. */
    private record Question(Waits waits, Suspicion suspicion, long silence, long sinceFirstAnswer) {}

    private void tick(Scheduler own) {
        try {
            List<Question> due = new ArrayList<>();
            for (Waits waits : watched) {
                age(waits).ifPresent(due::add);
            }
            synchronized (this) {
                suspicions.keySet().retainAll(watched);
            }
            if (!due.isEmpty()) {
                boolean asks = beginQuestion();
                due.stream().filter(this::isUnanswered).forEach(late -> giveUp(late, null));
                if (asks) {
                    ask(due);
                }
            }
        } finally {
            timer.compareAndSet(own, null);
            keepTicking();
        }
    }

    private Optional<Question> age(Waits waits) {
        Waits.Glance calls = waits.glance();
        long progress = progress(waits, calls);
        Duration lease = Objects.requireNonNullElse(waits.remainingLease(), replyTimeout);
        synchronized (this) {
            if (!calls.needsServer() || waits.isGivenUp()) {
                suspicions.remove(waits);
                return Optional.empty();
            }
            Suspicion known = suspicions.get(waits);
            Suspicion now = known != null && known.progress == progress ? known : new Suspicion(progress, lease);
            suspicions.put(waits, now);
            return now.tick()
                    ? Optional.of(new Question(waits, now, now.silence(), now.sinceFirstAnswer()))
                    : Optional.empty();
        }
    }

    private static long progress(Waits waits, Waits.Glance calls) {
        Line line = waits.line();
        return calls.progress()
                + (line == null ? 0 : line.wire().map(Wire::traffic).orElse(0L));
    }

    /** Counts a tick in which a question is due, and tells whether a further one may be sent. */
    private synchronized boolean beginQuestion() {
        long now = Schedulers.parallel().now(TimeUnit.MILLISECONDS);
        if (now - lastQuestionMillis > MEMORY.toMillis()) {
            answered();
        }
        lastQuestionMillis = now;
        unanswered++;
        // A question over the pool takes a connection from the application, so only one may be on its way there.
        int most = pool.bypassesPool() ? MOST_QUESTIONS : 1;
        boolean asks = questions == 0 || (questions < most && unanswered % 2 == 1);
        questions += asks ? 1 : 0;
        return asks;
    }

    private synchronized void answered() {
        unanswered = 0;
        hasFailedQuestion = false;
    }

    /**
     * Tells whether to give a connection up for lack of an answer. A question that only waits for an exhausted pool
     * proves nothing about the server, so it counts only if the lease is lost anyway.
     */
    private boolean isUnanswered(Question question) {
        boolean isLeaseLost = question.waits.isLeaseLost();
        synchronized (this) {
            if (!question.suspicion.isUnanswered(unanswered, isLeaseLost)) {
                return false;
            }
            if (isLeaseLost || hasFailedQuestion || pool.bypassesPool()) {
                return true;
            }
        }
        if (question.waits.line() != null) {
            cannotTell("its pool lends no second connection");
        }
        return false;
    }

    private void ask(List<Question> due) {
        if (due.stream().anyMatch(question -> question.waits.line() == null)) {
            pool.replaceIdle();
        }
        ReplyTimeouts patient = new ReplyTimeouts(Lender.LONGEST_INTERRUPT);
        ReplyTimeouts replies = pool.bypassesPool() ? patient : new ReplyTimeouts(OVER_POOL);
        // The lender would drop a failure to connect that comes after its own timeout.
        Mono<Probe> connect = pool.beside()
                .doOnError(e -> failed(due, e, pool.isOfNetwork(e)))
                .map(session -> new Probe(session, replies));
        new Lender<>(connect, patient)
                .lend(other -> Flux.fromIterable(due)
                        .concatMap(question -> ask(other, question))
                        .then())
                .doFinally(end -> endQuestion())
                .onErrorComplete(NoConnectionException.class)
                .subscribe(null, e -> failedOnConnection(due, e));
    }

    private synchronized void endQuestion() {
        questions--;
    }

    private Mono<Void> ask(Probe other, Question question) {
        Line line = question.waits.line();
        Mono<Sight> sight = line == null
                ? other.send("SELECT 1").thenReturn(Sight.WORKING)
                : lookout.look(other, line, question.silence - 1, question.sinceFirstAnswer)
                        .map(seen -> seen == Sight.WORKING || isOnSameServer(other, line) ? seen : Sight.HIDDEN);
        return sight.flatMap(seen -> {
            String reason = weigh(question, seen);
            if (seen == Sight.HIDDEN) {
                cannotTell("a proxy or a router takes the question to another server");
            }
            if (reason == null || line == null) {
                return Mono.empty();
            }
            giveUp(question, reason);
            // The reset may never reach the server, whose session would then keep its locks.
            return lookout.end(other, line, question.silence - 1);
        });
    }

    /** A wrapper of unknown kind may be a router, whose next connection leads to another database. */
    private boolean isOnSameServer(Probe other, Line suspect) {
        return !pool.mayRoute()
                || suspect.wire()
                        .flatMap(Wire::peer)
                        .filter(peer -> other.line().wire().flatMap(Wire::peer).equals(Optional.of(peer)))
                        .isPresent();
    }

    /**
     * Adds an answer to the evidence, and returns the reason to give up, or null. If the calls have moved since the
     * question, the connection is alive and the answer is outdated.
     */
    private @Nullable String weigh(Question question, Sight sight) {
        Waits.Glance calls = question.waits.glance();
        boolean isStill = calls.needsServer() && progress(question.waits, calls) == question.suspicion.progress;
        synchronized (this) {
            answered();
            isBalanced |= question.suspicion.wasMissed() && sight != Sight.ELSEWHERE;
            return isStill ? question.suspicion.weigh(sight, calls, isBalanced ? BALANCED : 1) : null;
        }
    }

    private void failedOnConnection(List<Question> due, Throwable error) {
        failed(due, error, true);
        if (!pool.bypassesPool() && !pool.isOfServer(error)) {
            doubts.raise();
        }
    }

    /**
     * Notes a question without an answer. A refusal, as of a server without a free connection, shows that it is there.
     *
     * @param concernsServer false for an error that may be the timeout of an exhausted pool
     */
    private void failed(List<Question> due, Throwable error, boolean concernsServer) {
        LOG.debug("Could not ask the server about a silent connection", error);
        if (pool.isOfServer(error)) {
            due.forEach(question -> weigh(question, Sight.HIDDEN));
            cannotTell("the server refuses the question: " + error.getMessage());
            return;
        }
        synchronized (this) {
            hasFailedQuestion |= concernsServer;
        }
    }

    /**
     * @param reason the server's answer, or null if there is none
     */
    private void giveUp(Question question, @Nullable String reason) {
        if (question.waits.isGivenUp()) {
            return;
        }
        LOG.warn(
                "Giving up {} after {} s of silence, because {}. Its call fails. Check the network and the server.",
                question.waits.line() == null ? "the wait for a database connection" : "a database connection",
                question.silence,
                reason == null ? "the server does not answer on another connection either" : reason);
        watched.remove(question.waits);
        question.waits.giveUp(reason == null);
        if (reason != null) {
            // The server is reachable, so whatever has dropped this connection may have dropped idle ones too. (G14)
            pool.replaceIdle();
            doubts.raise();
        }
    }

    private void cannotTell(String obstacle) {
        synchronized (this) {
            if (hasWarned) {
                return;
            }
            hasWarned = true;
        }
        LOG.warn(
                "The guard cannot tell a slow statement from a dead connection, because {}. A dead connection then keeps"
                        + " its lock until maxHold, or until the driver's socket timeout; set one of them.",
                obstacle);
    }
}
