package io.reactivelock.fencing.internal;

import static io.reactivelock.fencing.FencingGuardException.excerpt;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.postgresql.FenceErrors.Stage;
import io.reactivelock.fencing.postgresql.OperatorCalls;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * One transaction that an application begins and ends itself, under fenced leases. (E23)
 *
 * <p>The commit first checks all leases. That suffices: either the next holder's advance waits for this commit, or the
 * check fails. A check at the start would run the transactions of one holder in sequence, so it precedes only a
 * statement that an enforced table would reject, or that commits by itself.
 *
 * @param <C> the driver's type of a connection
 */
public final class ApplicationTransaction<C> {
    private final FencedLeases.Chain<C> chain;
    private final @Nullable Object scope;
    private final Link<C> link;
    private final Gate gate;
    private final CommitCheck statements;
    private final String what;
    private final Disposable.Swap keepAlive = Disposables.swap();
    private volatile boolean hasBegun;
    private volatile boolean mayHaveWritten;

    ApplicationTransaction(FencedLeases.Chain<C> chain, C connection, @Nullable Object scope) {
        this.chain = chain;
        this.scope = scope;
        this.what = "transaction under lock '" + excerpt(FencedLeases.name(chain.leases.firstKey())) + "'";
        this.link = chain.guard().runner().ofCaller(connection);
        this.gate = new Gate(what, link.session(), false);
        this.statements = chain.guard().fences().commitCheck(link, what);
        gate.whenFailed(this::learnFrom);
    }

    /** Another process can have enforced a table since this one asked. */
    private void learnFrom(Throwable error) {
        if (statements.isUnguarded(error)) {
            chain.all.forgetEnforcedTables();
        }
    }

    /** Returns the gate of the application's requests. The commit and the rollback revoke it. */
    public Gate gate() {
        return gate;
    }

    public SqlSession<C> session() {
        return link.session();
    }

    /** Tells whether the begin has been sent, and the transaction has not ended since. */
    public boolean hasBegun() {
        return hasBegun;
    }

    /**
     * Begins the transaction.
     *
     * @param isPlain whether the driver's begin would only begin, without any setting
     */
    public Mono<Void> begin(Mono<Void> ofDriver, boolean isPlain) {
        return begin(idleLimit -> statements.begin(ofDriver, isPlain, idleLimit));
    }

    private Mono<Void> begin(Function<Duration, Mono<Void>> step) {
        hasBegun = true;
        KeepAlive holder = KeepAlive.whileValid(chain.context, chain.leases.keySet());
        return own(step.apply(holder.limit(chain.options()))
                .doOnSuccess(begun -> keepAlive.update(holder.start(link.session(), "SELECT 1", reply -> true))));
    }

    /** Advances fences on this connection, for an application that must not borrow a second one. */
    public Mono<Void> advance(SortedMap<String, FencingToken> tokens) {
        return own(reported(tokens, statements.advance(tokens)));
    }

    /** Advances like {@link #advance}, and begins the transaction. */
    public Mono<Void> advanceAndBegin(SortedMap<String, FencingToken> tokens, Mono<Void> ofDriver) {
        return begin(idleLimit -> reported(tokens, statements.advanceAndBegin(tokens, ofDriver, idleLimit)));
    }

    private Mono<Void> reported(Map<String, FencingToken> tokens, Mono<Void> advance) {
        Mono<Void> reported = advance;
        for (Map.Entry<String, FencingToken> one : tokens.entrySet()) {
            reported = chain.guard().advanced(reported, one.getKey(), one.getValue());
        }
        return reported;
    }

    /**
     * Locks the fences now, except those that an outer transaction holds. A rejection dooms this transaction. The
     * check is a request of its own at the gate, because its caller need not wait for the reply.
     *
     * @param again whether to check a fence that this transaction has locked before
     */
    private Mono<Void> early(boolean again) {
        return Mono.defer(() -> {
            Map<String, FencingToken> tokens = new TreeMap<>();
            chain.leases.forEach((token, fenced) -> {
                FencedLeases.Holding other = fenced.holding;
                boolean isHeld = other != null
                        && (other.gate() == gate
                                ? !again
                                : !other.gate().isRevoked() && scope != null && other.scope() == scope);
                if (!isHeld && !chain.guard().isWriting(chain.context, FencedLeases.name(token))) {
                    tokens.put(FencedLeases.name(token), token);
                }
            });
            Gate.Request request = tokens.isEmpty() ? null : gate.tryAdmit();
            return request == null
                    ? Mono.empty()
                    : own(holding(tokens.values(), statements.pass(tokens)))
                            .doOnError(gate::doom)
                            .onErrorComplete()
                            .doOnTerminate(request::end);
        });
    }

    /** Runs a check that the application asks for. */
    public Mono<Void> ownCheck(Collection<FencingToken> tokens, Mono<Void> check) {
        return statements.beforeOwnCheck().then(holding(tokens, check));
    }

    private Mono<Void> holding(Collection<FencingToken> tokens, Mono<Void> check) {
        return check.doOnSuccess(locked -> {
            for (FencingToken token : tokens) {
                FencedLeases.Fenced<C> fenced = token.lock() == null ? null : chain.leases.get(token);
                if (fenced != null) {
                    fenced.holding = new FencedLeases.Holding(gate, scope);
                }
            }
        });
    }

    /** Prepares a statement inside this transaction. */
    public Mono<Void> before(UserStatement statement) {
        StatementKind kind = statement.kind();
        mayHaveWritten |= kind != StatementKind.READ && kind != StatementKind.CONTROL;
        Mono<Void> unlessDoomed =
                Mono.defer(() -> Mono.justOrEmpty(gate.failure()).flatMap(Mono::error));
        return switch (kind) {
            case READ, QUERY, OUTSIDE -> Mono.empty();
            case CONTROL -> mayHaveWritten ? checkOthers() : Mono.empty();
            case WRITE ->
                chain.all
                        .mayWriteEnforcedTable(statement.sql().toString(), link, statements.enforcedTables())
                        .flatMap(isEnforced ->
                                isEnforced ? statements.ahead(early(false)).then(unlessDoomed) : Mono.empty());
            // the check of the commit may skip a transaction that is yet to write
            case COMMITTING -> early(true).then(unlessDoomed).then(checkOthers());
        };
    }

    /** Compares the tokens without a lock, ahead of a statement that no transaction can contain. */
    public Mono<Void> compare() {
        return own(compareAll());
    }

    private Mono<Void> compareAll() {
        return Flux.fromIterable(chain.leases.keySet())
                .map(token -> new CommitCheck.Claim(FencedLeases.name(token), token, null))
                .concatMap(claim -> link.row(statements.highestToken(claim.resource()))
                        .doOnNext(reply -> requireHighest(claim, reply.text())))
                .then();
    }

    /** Checks the leases inside a transaction that something else commits next. */
    Mono<Void> checkOthers() {
        return own(claiming(statements::check));
    }

    /** Revokes the gate, waits for the running requests, checks and commits. A failure rolls back. */
    public Mono<Void> commit(Mono<Void> ofDriver, Mono<Void> rollbackOfDriver) {
        return own(quiet().then(Mono.defer(() -> {
                    Throwable doomed = gate.failure();
                    if (doomed != null) {
                        return Mono.error(doomed);
                    }
                    return mayHaveWritten
                            ? claiming(claims -> statements.commit(claims, ofDriver))
                            : statements.commit(List.of(), ofDriver);
                }))
                .doOnSuccess(committed -> hasBegun = false)
                .onErrorResume(error -> rollBack(rollbackOfDriver)
                        .then(isExplained(error) ? Mono.empty() : compareAll())
                        // above READ COMMITTED, a changed fence first shows as a conflict
                        .onErrorComplete(e -> !(e instanceof StaleTokenException) || isMaybeCommitted(error))
                        .then(Mono.error(error))));
    }

    /** Translates the error of a commit if its connection has ended, so that an unknown outcome shows. */
    public Throwable ofCommit(Throwable error) {
        Dialect dialect = chain.guard().runner().dialect();
        return dialect.endsConnection(error) ? dialect.ofUser(what, Stage.COMMIT, error) : error;
    }

    private boolean isExplained(Throwable error) {
        return error == gate.failure()
                || error instanceof StaleTokenException
                || (error instanceof FencingGuardException own && !own.isTransient());
    }

    private boolean isMaybeCommitted(Throwable error) {
        return error instanceof FencingGuardException own
                ? own.isOutcomeUnknown()
                : chain.guard().runner().dialect().endsConnection(error);
    }

    /** Revokes the gate, waits for the running requests, and rolls back. After an error, the connection is unusable. */
    public Mono<Void> rollBack(Mono<Void> ofDriver) {
        return link.limit(quiet())
                .then(Mono.defer(() -> link.limit(statements.rollBack(ofDriver))))
                .doOnSuccess(rolledBack -> hasBegun = false)
                .doOnError(e -> link.markUnusable())
                // The server has rolled back with the session, and Spring would report this error instead of the cause.
                .onErrorComplete(chain.guard().runner().dialect()::isLost);
    }

    public boolean isUnusable() {
        return link.isUnusable();
    }

    /** Revokes the gate, and completes after its last request. */
    public Mono<Void> quiet() {
        return Mono.defer(() -> gate.revoke() ? Mono.empty() : gate.quiet()).doOnTerminate(keepAlive::dispose);
    }

    /** Keeps each transaction of this process that holds one of the fences from ending before the step. */
    private Mono<Void> claiming(Function<List<CommitCheck.Claim>, Mono<Void>> step) {
        return Mono.defer(() -> {
            List<CommitCheck.Claim> claims = new ArrayList<>();
            List<Gate.Request> borrowed = new ArrayList<>();
            chain.leases.forEach((token, fenced) -> {
                FencedLeases.Holding other = fenced.holding;
                Gate.Request request = other == null || other.gate() == gate
                        ? null
                        : other.gate().tryAdmit();
                if (request != null) {
                    borrowed.add(request);
                }
                SqlSession<?> holder =
                        other == null || request == null ? null : other.gate().session();
                claims.add(new CommitCheck.Claim(FencedLeases.name(token), token, holder));
            });
            return step.apply(claims).doFinally(end -> borrowed.forEach(Gate.Request::end));
        });
    }

    /** Throws unless a reply for {@link OperatorCalls#token} names the claim's token and holder. */
    public static void requireHighest(CommitCheck.Claim claim, String reply) {
        FencingToken own = claim.token();
        FencingToken highest = OperatorCalls.token(reply).orElse(null);
        if (highest == null || highest.value() < own.value()) {
            String message =
                    "resource '" + excerpt(claim.resource()) + "' has lost its advance to token " + own.value();
            throw new FencingGuardException(Kind.PERMANENT, message + ": acquire the lock again", null);
        }
        if (highest.value() > own.value() || !highest.holder().equals(own.holder())) {
            throw new StaleTokenException(claim.resource(), own.value(), highest.value(), null);
        }
    }

    /** Gives the guard's statements the leases of the borrower, and reports each error once to the observer. */
    private Mono<Void> own(Mono<Void> step) {
        return step.onErrorResume(
                        error -> error != gate.failure(), error -> chain.guard().observed(Mono.error(error)))
                .onErrorStop()
                .contextWrite(ofSubscriber -> chain.context);
    }
}
