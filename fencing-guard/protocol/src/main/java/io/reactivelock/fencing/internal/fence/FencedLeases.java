package io.reactivelock.fencing.internal.fence;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.internal.call.CallRunner;
import io.reactivelock.fencing.internal.call.GuardTransaction;
import io.reactivelock.fencing.internal.call.Isolation;
import io.reactivelock.fencing.internal.locking.CancelledWork;
import io.reactivelock.fencing.internal.turns.GuardObservation;
import io.reactivelock.shared.internal.tokens.Advance;
import io.reactivelock.shared.internal.tokens.KnownTokens;
import io.reactivelock.shared.internal.tokens.KnownTurns;
import io.reactivelock.shared.internal.tokens.TokenState;
import io.reactivelock.shared.internal.tokens.TurnState;
import io.reactivelock.sql.internal.ConnectionTemplate;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * Decides which leases a transaction checks, for the guard's own transactions and for those of an application. A lease
 * is <em>fenced</em> once its token has an {@link Advance} in any database. The first row that fits applies to each
 * fenced lease in the Reactor Context. Each guard has one instance. Thread-safe. (E23)
 *
 * <pre>
 * the lease                                          checked  because
 * -------------------------------------------------  -------  -----------------------------------------------------
 * is in a Context that is exempt                     no       the application has said so
 * is held or lost                                    yes      the transaction depends on it
 * is released, and the call's own leases are held    no       a background task with its own lock has outlived it
 * is released, and an own lease has ended too        yes      the transaction has escaped the end of its call
 * </pre>
 *
 * @param <C> the driver's type of a connection
 */
public final class FencedLeases<C> {
    private final CallRunner<C> runner;
    private final Fences fences;
    private final GuardObservation observation;
    private final Advances advances;

    /** @param onAccepted is told of each token that a fence has accepted */
    public FencedLeases(CallRunner<C> runner, Fences fences, Consumer<FencingToken> onAccepted) {
        KnownTokens.noteGrants();
        this.runner = runner;
        this.fences = fences;
        this.observation = GuardObservation.of(runner.options());
        this.advances = new Advances(this, observation, onAccepted);
    }

    public CallRunner<C> runner() {
        return runner;
    }

    public Fences fences() {
        return fences;
    }

    public Advances advances() {
        return advances;
    }

    /** Returns the key of this guard's {@link Advance} records, which all guards of its database share. */
    public Object pool() {
        return runner.source();
    }

    /** Reports a call's error to the observer, if it is one of the guard's exceptions and has not been reported yet. */
    public <T> Mono<T> observed(Mono<T> call) {
        return observation.isObserved() ? call.doOnError(observation::ended) : call;
    }

    /** Makes a lease a fenced one, whose advance is due unless it has a record. It sends nothing. */
    public void markDue(FencingToken ofLease) {
        KnownTokens.keepWith(ofLease);
        TokenState state = KnownTokens.track(ofLease);
        if (!state.hasAdvance(advance -> advance.isIn(pool()))) {
            state.advanceIn(pool(), "", this);
        }
    }

    /** Returns the tokens that an application's transaction checks. Its own lease is the innermost one. */
    private static SortedMap<String, FencingToken> ofApplication(ContextView context, Predicate<TokenState> isWanted) {
        return select(
                context,
                isWanted,
                () -> Lease.current(context).filter(FencedLeases::isHeld).isPresent());
    }

    private static SortedMap<String, FencingToken> select(
            ContextView context, Predicate<TokenState> isWanted, BooleanSupplier holdsOwnLeases) {
        SortedMap<String, FencingToken> tokens = new TreeMap<>();
        if (context.hasKey(Lease.class) && !ConnectionTemplate.isExempt(context)) {
            context.forEach((key, value) -> {
                if (value instanceof Lease lease) {
                    String name = lease.token().lock();
                    TokenState state = KnownTokens.find(lease.token());
                    // A cancellation releases the inner locks first, so this order never takes its work for a task.
                    if (name != null
                            && state != null
                            && !state.advances().isEmpty()
                            && isWanted.test(state)
                            && !(isReleased(lease) && holdsOwnLeases.getAsBoolean())) {
                        tokens.put(name, lease.token());
                    }
                }
            });
        }
        return tokens;
    }

    /** A task that outlives a nested lock call continues under the outer lease. */
    private static boolean isHeld(Lease lease) {
        TurnState nestedCall = KnownTurns.of(lease.token());
        return nestedCall == null ? lease.isValid() : nestedCall.isLockHeld();
    }

    /** Returns whether the loss signal of a lease has completed empty. A lease whose end is not known yet counts as lost. */
    public static boolean isReleased(Lease lease) {
        if (isHeld(lease)) {
            return false;
        }
        TurnState nestedCall = KnownTurns.of(lease.token());
        AtomicBoolean isReleased = new AtomicBoolean();
        (nestedCall == null ? lease.lost() : nestedCall.lockLost())
                .hasElement()
                .subscribe(isLost -> isReleased.set(!isLost))
                .dispose();
        return isReleased.get();
    }

    /** Returns the exclusive tokens that an application's transaction checks, whichever database has their records. */
    public static SortedMap<String, FencingToken> anywhere(ContextView context) {
        return ofApplication(context, state -> !state.isShared);
    }

    /** Like {@link #anywhere}, with the permits and read locks. */
    public static SortedMap<String, FencingToken> withShared(ContextView context) {
        return ofApplication(context, _ -> true);
    }

    /** Returns the options of the first SQL guard that has a record of a fenced token, or else of its first record. */
    public static FencingGuardOptions optionsOf(FencingToken token) {
        List<Advance> records = KnownTokens.track(token).advances();
        Object guard = records.stream()
                .map(Advance::guard)
                .filter(FencedLeases.class::isInstance)
                .findFirst()
                .orElse(records.getFirst().guard());
        return guard instanceof FencedLeases<?> leases ? leases.runner.options() : (FencingGuardOptions) guard;
    }

    /** Returns the leases of an application's transaction that have records in a pool, or null if none has. */
    @SuppressWarnings("unchecked") // all guards of a pool have its type of connection
    public static <C> @Nullable Chain<C> in(Object pool, ContextView context) {
        Predicate<Advance> isHere = advance -> advance.isIn(pool) && advance.guard() instanceof FencedLeases;
        SortedMap<String, FencingToken> tokens = ofApplication(context, state -> state.hasAdvance(isHere));
        if (!tokens.isEmpty()) {
            for (Advance advance :
                    KnownTokens.track(tokens.firstEntry().getValue()).advances()) {
                if (isHere.test(advance)) {
                    return new Chain<>((FencedLeases<C>) advance.guard(), tokens, Context.of(context));
                }
            }
        }
        return null;
    }

    /** Returns the leases of a guarded write with some tokens, which may be none. */
    public GuardedWrite ofWrite(
            String description,
            SortedMap<String, FencingToken> presented,
            GuardedWrite.@Nullable Operation operation,
            ContextView context) {
        SortedMap<String, FencingToken> enclosing = select(
                context,
                state -> true,
                () -> presented.values().stream()
                        .allMatch(token -> KeepAlive.leaseOf(context, token)
                                .map(FencedLeases::isHeld)
                                .orElse(true)));
        enclosing.keySet().removeAll(presented.keySet());
        SortedMap<String, FencingToken> own = new TreeMap<>(presented);
        SortedMap<String, FencingToken> shared = new TreeMap<>();
        moveShared(own, shared);
        moveShared(enclosing, shared);
        return new GuardedWrite(description, own, enclosing, shared, Set.of(), operation);
    }

    /** Moves the tokens of permits and read locks from one map to another. */
    public static void moveShared(Map<String, FencingToken> from, Map<String, FencingToken> shared) {
        from.forEach((resource, token) -> {
            if (KnownTokens.isShared(token)) {
                shared.put(resource, token);
            }
        });
        from.keySet().removeAll(shared.keySet());
    }

    /** Returns the plan of a guarded write, whose opening request advances what is due and checks all its leases. */
    public GuardTransaction.Plan plan(GuardedWrite write) {
        return new GuardTransaction.Plan(
                write.description(),
                transaction -> open(transaction, write),
                transaction -> fences.commit(transaction, write));
    }

    private Mono<Boolean> open(GuardTransaction<?> transaction, GuardedWrite write) {
        boolean isLocated = advances.locationOf(transaction.monitored()) != null;
        SortedMap<String, FencingToken> recorded = new TreeMap<>(write.own());
        recorded.entrySet().removeIf(own -> !isRecorded(own.getKey(), own.getValue(), isLocated));
        GuardedWrite exact = write.withExact(Set.copyOf(recorded.keySet()));
        recorded.putAll(write.enclosing());
        return advances.send(
                transaction.monitored(), recorded, Advances.Mode.OPENING, due -> fences.begin(transaction, exact, due));
    }

    /**
     * Returns whether the records decide about a token that a call presents. Otherwise its caller is responsible for the
     * advance, and the check accepts a higher token, which spares a routing pool the query of its fence.
     */
    private boolean isRecorded(String resource, FencingToken token, boolean isLocated) {
        TokenState state = KnownTokens.find(resource, token);
        return state != null
                && (state.hasAdvance(Advance::isUnflushed)
                        || (state.hasAdvance(advance -> advance.isIn(pool()))
                                && (isLocated || !state.hasAdvancedIn(pool()))));
    }

    /**
     * Adds the checks of an application's transaction to one that has no token of its own, such as that of
     * {@code Once}. The plan sets its own isolation level, so the due advances precede it in a request of their own.
     * It skips a lease that is only fenced elsewhere, because this database may have no fences.
     */
    private GuardTransaction.Plan checking(GuardTransaction.Plan plan, ContextView context) {
        SortedMap<String, FencingToken> tokens =
                ofApplication(context, state -> state.hasAdvance(advance -> advance.isIn(pool())));
        if (tokens.isEmpty()) {
            return plan;
        }
        return fences.checking(
                plan.beforeOpen(transaction -> advances.commitDue(transaction.monitored(), tokens)), tokens);
    }

    /** Runs a user's work in a transaction that has no token of its own. */
    public <T> Mono<T> run(GuardTransaction.Plan plan, Function<GuardTransaction<C>, Mono<T>> body) {
        return Mono.deferContextual(context -> runner.run(checking(plan, context), body));
    }

    /** Runs a user's work in a transaction without a token, at READ COMMITTED. Without a lease, it needs no schema. */
    public <T> Mono<T> inTransaction(String description, Function<? super C, ? extends Publisher<? extends T>> work) {
        return inLockingTransaction(description, hasLockTimeout -> work);
    }

    /**
     * Like {@link #inTransaction}. The work learns whether the transaction limits each lock wait to the lock timeout.
     */
    public <T> Mono<T> inLockingTransaction(
            String description, Function<Boolean, Function<? super C, ? extends Publisher<? extends T>>> work) {
        return run(
                runner.dialect().unfenced(description, Isolation.READ_COMMITTED),
                transaction -> transaction.runWork(work.apply(transaction.hasLockTimeout())));
    }

    /**
     * The leases that the transactions on an application's connection check. They may have ended since its checkout.
     *
     * @param guard the guard of the first of the tokens
     * @param tokens the tokens in the order of their resources, in which all callers lock the fences (E15)
     */
    public record Chain<C>(FencedLeases<C> guard, SortedMap<String, FencingToken> tokens, Context context) {
        public CallRunner<C> runner() {
            return guard.runner;
        }

        /** Fails a connection request that is still waiting at the {@code silenceLimit}. */
        public <T> Mono<T> limit(Mono<T> borrow) {
            return guard.runner.detector().limit(borrow);
        }

        /** Returns the tokens whose lock sequence has left their advance to the first transaction. */
        public SortedMap<String, FencingToken> due() {
            SortedMap<String, FencingToken> due = new TreeMap<>();
            tokens.forEach((resource, token) -> {
                TokenState state = KnownTokens.track(token);
                if (!state.isShared && !state.hasAdvancedIn(guard.pool())) {
                    due.put(resource, token);
                }
            });
            return due;
        }

        /** Returns whether one of the leases has no time left, as after its release, loss or expiry. */
        public boolean hasEnded() {
            for (FencingToken token : tokens.values()) {
                if (KeepAlive.leaseOf(context, token)
                        .filter(lease -> lease.remaining().isZero())
                        .isPresent()) {
                    return true;
                }
            }
            return false;
        }

        /** Returns whether the work under one of the leases was cancelled by its subscriber. */
        public boolean isCancelled() {
            return tokens.values().stream().anyMatch(CancelledWork::isRecorded);
        }

        /**
         * Signals an error, and reports it to the observer unless it rejects the token of cancelled work. The next
         * holder can overtake a statement that was in flight at the cancellation, which is no reason for an alert.
         */
        public <T> Mono<T> fail(Throwable error) {
            Mono<T> failed = Mono.error(error);
            if (error instanceof StaleTokenException stale && tokens.containsKey(stale.resource())) {
                FencingToken token = tokens.get(stale.resource());
                if (KnownTokens.isShared(token)) {
                    Advances.reportRefusal(tokens, stale);
                }
                return CancelledWork.isRecorded(token) ? failed : guard.observed(failed);
            }
            return guard.observed(failed);
        }

        /** Returns the nested lock calls in a Context that belong to these leases. */
        public List<TurnState> turnsIn(ContextView of) {
            List<TurnState> turns = KnownTurns.in(of);
            return turns.isEmpty()
                    ? turns
                    : turns.stream()
                            .filter(turn -> tokens.containsValue(turn.token()))
                            .toList();
        }
    }
}
