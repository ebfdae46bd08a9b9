package io.reactivelock.fencing.internal;

import static io.reactivelock.fencing.FencingGuardException.excerpt;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.postgresql.FenceErrors.Stage;
import io.reactivelock.shared.internal.KnownTokens;
import io.reactivelock.shared.internal.KnownTurns;
import io.reactivelock.shared.internal.TurnState;
import io.reactivelock.sql.internal.ConnectionTemplate;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.Loggers;
import reactor.util.context.ContextView;

/**
 * Makes a guarded write check the other leases in its Reactor Context, on a pool whose own connections are not fenced.
 * Each {@link SqlGuard} has one instance. Thread-safe. (E23)
 *
 * <p>The check runs just before the commit, and keeps no fence locked during the work. It therefore waits for none of
 * the holder's other writes, and a background task does not delay the next holder of the lock that it has outlived.
 * The first attempt cannot fail the transaction, because a lock may be released while that attempt is on its way.
 *
 * <pre>
 * a lease that has advanced through this pool, and is   is checked
 * ----------------------------------------------------  --------------------------------------------------------
 * held                                                  unless its fence here is missing or lower, which means
 *                                                       that the pool has routed the advance to another database
 * lost                                                  unless such a fence was found while it was held
 * released                                              only if a lease of the write itself has ended too. The
 *                                                       write is then no task with a lock of its own, but part
 *                                                       of work that has escaped a cancellation
 * </pre>
 */
final class EnclosingLeases {
    private static final String ADVICE = "this write also runs under that lock; if it does not depend on it, exempt it"
            + " with contextWrite(R2dbcFencingGuard::unchecked)";

    private final CallRunner<?> runner;
    private final Fences fences;
    private final Advanced advanced;
    private final Predicate<FencingToken> hasAdvanced;
    private final Predicate<FencingToken> isCheckedByWrite;
    private final AtomicBoolean hasWarnedOfUpdate = new AtomicBoolean();
    private final AtomicBoolean hasWarnedOfLimit = new AtomicBoolean();

    /**
     * The fact that a token's advance has committed through a pool. Unlike the facts of {@link AdvanceRegistry}, it has
     * no effect on fenced pools, so {@code lockAndWrite} can still advance in its own transaction.
     */
    private record Advanced(FencedLeases<?> pool) {}

    EnclosingLeases(CallRunner<?> runner, Fences fences, FencedLeases<?> chains) {
        this.runner = runner;
        this.fences = fences;
        this.advanced = new Advanced(runner.fenced);
        this.hasAdvanced = token -> KnownTokens.factsOf(token).contains(advanced);
        this.isCheckedByWrite = hasAdvanced.or(runner.fenced::has).or(chains::has);
    }

    void noteAdvanced(String resource, FencingToken token) {
        if (resource.equals(token.lock())) {
            KnownTokens.addFact(token, advanced);
        }
    }

    /** Adds the check to the plan of a write, if its Context has such leases for other resources than its own. */
    GuardTransaction.Plan addTo(GuardTransaction.Plan write, SortedMap<String, FencingToken> own, ContextView context) {
        List<Lease> others = find(context, token -> !own.containsKey(token.lock()) && hasAdvanced.test(token));
        if (others.isEmpty()) {
            return write;
        }
        if (others.stream().map(Lease::name).distinct().count() > MultiLockWrite.MAX_LOCKS) {
            warnOfLimit();
            return write;
        }
        List<Holder> holders = own.values().stream().map(FencingToken::holder).toList();
        Check check = new Check(write.description(), find(context, token -> holders.contains(token.holder())), others);
        GuardTransaction.Plan checked = write.beforeCommit(check::run);
        return fences.readsFencesBeforeWork() ? checked.afterOpen(check::readFences) : checked;
    }

    /** Their advisory locks could fill the server's lock table, and row locks would deadlock with parallel writes. */
    private void warnOfLimit() {
        if (hasWarnedOfLimit.compareAndSet(false, true)) {
            Loggers.getLogger(EnclosingLeases.class)
                    .warn(
                            "A write under more than {} enclosing locks checks none of them, so it commits even if one"
                                    + " has passed to another holder. Call check with a map of the tokens that it"
                                    + " depends on. This is logged once",
                            MultiLockWrite.MAX_LOCKS);
        }
    }

    /** Warns once if an {@code update}, which checks only its own token, runs under a lease that a write would check. */
    void warnOfUpdate(FencingToken own, ContextView context) {
        if (hasWarnedOfUpdate.get()) {
            return;
        }
        for (Lease other :
                find(context, token -> !token.holder().equals(own.holder()) && isCheckedByWrite.test(token))) {
            if (isHeld(other) && hasWarnedOfUpdate.compareAndSet(false, true)) {
                Loggers.getLogger(EnclosingLeases.class)
                        .warn(
                                "update checks only its own token, so it commits even if the enclosing lock '{}' has"
                                        + " passed to another holder. Use write or lockAllAndWrite, which check all"
                                        + " locks. This is logged once",
                                excerpt(other.name()));
            }
        }
    }

    /** Returns the selected leases of a Context, unless it is exempt. The innermost lease can appear twice. */
    private static List<Lease> find(ContextView context, Predicate<FencingToken> isSelected) {
        if (!context.hasKey(Lease.class) || ConnectionTemplate.isExempt(context)) {
            return List.of();
        }
        List<Lease> leases = new ArrayList<>(0);
        context.forEach((key, value) -> {
            if (value instanceof Lease lease && lease.token().lock() != null && isSelected.test(lease.token())) {
                leases.add(lease);
            }
        });
        return leases;
    }

    /** A task that outlives a nested lock call continues under the outer lease. */
    private static boolean isHeld(Lease lease) {
        TurnState turn = KnownTurns.of(lease.token());
        return turn == null ? lease.isValid() : turn.isLockHeld();
    }

    private static Mono<SortedMap<String, FencingToken>> tokensOf(Flux<Lease> leases) {
        return leases.map(Lease::token)
                .<SortedMap<String, FencingToken>>collect(
                        TreeMap::new, (tokens, token) -> tokens.put(Objects.requireNonNull(token.lock()), token))
                .filter(tokens -> !tokens.isEmpty());
    }

    /** The check of one write. */
    private final class Check {
        private final String description;
        private final List<Lease> own;
        private final List<Lease> leases;

        /** The resources whose fences show that their tokens have not advanced in the write's database. */
        private volatile Set<String> elsewhere = Set.of();

        Check(String description, List<Lease> own, List<Lease> leases) {
            this.description = description;
            this.own = own;
            this.leases = leases;
        }

        Mono<Void> readFences(GuardTransaction<?> transaction) {
            MonitoredSession<?> session = transaction.monitored();
            return tokensOf(Flux.fromIterable(leases).filter(EnclosingLeases::isHeld))
                    .flatMap(tokens -> new FenceReader(session, fences::highestTokenQuery).below(tokens))
                    .doOnNext(resources -> elsewhere = resources)
                    .onErrorMap(this::translate)
                    .then();
        }

        Mono<Void> run(GuardTransaction<?> transaction) {
            if (!transaction.hasStartedWork()) {
                return Mono.empty();
            }
            Mono<Void> read = fences.readsFencesBeforeWork() ? Mono.empty() : Mono.defer(() -> readFences(transaction));
            return due().flatMap(tokens -> attempt(transaction.monitored(), tokens, read))
                    .onErrorMap(this::translate);
        }

        /**
         * Tries again after a failure if other leases are due by then. Otherwise the final check waits for a change in
         * progress, and reports the error.
         *
         * @param read reads the fences, unless that has been done
         */
        private Mono<Void> attempt(
                MonitoredSession<?> session, SortedMap<String, FencingToken> tokens, Mono<Void> read) {
            return fences.tryCheckBeforeCommit(session, tokens)
                    .flatMap(hasPassed -> hasPassed ? Mono.empty() : read.then(due()))
                    .flatMap(remaining -> remaining.equals(tokens)
                            ? fences.checkBeforeCommit(session, description, tokens)
                            : attempt(session, remaining, Mono.empty()));
        }

        private Mono<SortedMap<String, FencingToken>> due() {
            return tokensOf(Flux.fromIterable(leases).filterWhen(this::isDue));
        }

        /** Nested locks are released from the inside, so the write's own leases are tested after the enclosing one. */
        private Mono<Boolean> isDue(Lease lease) {
            if (elsewhere.contains(Objects.requireNonNull(lease.token().lock()))) {
                return Mono.just(false);
            }
            if (isHeld(lease) || !own.stream().allMatch(EnclosingLeases::isHeld)) {
                return Mono.just(true);
            }
            TurnState turn = KnownTurns.of(lease.token());
            return (turn == null ? lease.lost() : turn.lockLost()).hasElement();
        }

        private Throwable translate(Throwable error) {
            Throwable translated = runner.dialect().translateGuardError(description, Stage.OPEN, error);
            // The advice is for R2DBC. Of the pools with fenced connections, only those of JDBC use this check.
            return translated instanceof StaleTokenException stale && !runner.fenced.isUsed()
                    ? stale.withAdvice(ADVICE)
                    : translated;
        }
    }
}
