package io.reactivelock.fencing.internal;

import static io.reactivelock.fencing.FencingGuardException.excerpt;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.postgresql.OperatorCalls;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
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
 * check fails. A check at the start would run the transactions of one holder in sequence, so it is added only where an
 * enforced table or the application demands it.
 *
 * @param <C> the driver's type of a connection
 */
public final class LeasedTransaction<C> {
    private final FencedLeases.Chain<C> chain;
    private final C connection;
    private final @Nullable Object scope;
    private final Link<C> link;
    private final Gate gate;
    private final CommitCheck statements;
    private final String what;
    private final Disposable.Swap keepAlive = Disposables.swap();
    private volatile boolean hasBegun;
    private volatile boolean mayHaveWritten;
    private volatile @Nullable Throwable failure;

    LeasedTransaction(FencedLeases.Chain<C> chain, C connection, @Nullable Object scope) {
        this.chain = chain;
        this.connection = connection;
        this.scope = scope;
        this.what = "transaction under lock '" + excerpt(FencedLeases.name(chain.leases.firstKey())) + "'";
        this.link = chain.guard().transactions().ofCaller(connection);
        this.gate = new Gate(what, link.session(), false);
        this.statements = chain.guard().fences().commitCheck(link, what);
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

    /** Returns the error that has doomed this transaction, if there is one. */
    public @Nullable Throwable failure() {
        return failure;
    }

    public void doom(Throwable error) {
        failure = error;
    }

    /**
     * Begins the transaction. A rejection of the early check dooms it, because frameworks wrap the error of a begin.
     *
     * @param isPlain whether the driver's begin would only begin, without any setting
     * @param mayCheckEarly false for a query, whose rows the holder may read while it writes on other connections
     */
    public Mono<Void> begin(Mono<Void> ofDriver, boolean isPlain, boolean mayCheckEarly) {
        hasBegun = true;
        link.beginning();
        KeepAlive holder = KeepAlive.whileValid(chain.context, chain.leases.keySet());
        return own(chain.all.checksEarly(link, statements.enforcedTables()).flatMap(isEarly -> statements
                .begin(ofDriver, isPlain, holder.limit(chain.options()), isEarly && mayCheckEarly ? early() : Mono.empty())
                .doOnSuccess(begun -> keepAlive.update(holder.start(link.session(), "SELECT 1", reply -> true)))));
    }

    /** An inner transaction cannot lock a fence that its outer one holds. */
    private Mono<Void> early() {
        Map<String, FencingToken> tokens = new TreeMap<>();
        chain.leases.forEach((token, fenced) -> {
            FencedLeases.Holding other = fenced.holding;
            boolean isInner = other != null && !other.gate().isRevoked() && scope != null && other.scope() == scope;
            if (!isInner && !chain.guard().isWriting(chain.context, FencedLeases.name(token))) {
                tokens.put(FencedLeases.name(token), token);
            }
        });
        return tokens.isEmpty()
                ? Mono.empty()
                : holding(tokens.values(), chain.guard().observed(chain.guard().fences().check(link, tokens)))
                        .doOnError(this::doom)
                        .onErrorComplete();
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
                    fenced.holding = new FencedLeases.Holding(gate, link.session(), scope);
                }
            }
        });
    }

    /** Prepares a statement inside this transaction. */
    public Mono<Void> before(StatementKind kind) {
        mayHaveWritten |= kind != StatementKind.READ && kind != StatementKind.CONTROL;
        if (!mayHaveWritten || (kind != StatementKind.COMMITTING && kind != StatementKind.CONTROL)) {
            return Mono.empty();
        }
        // on PostgreSQL, the check at the commit would skip a transaction that is yet to write
        Mono<Void> check = kind == StatementKind.COMMITTING
                ? early().then(Mono.defer(() -> Mono.justOrEmpty(failure).flatMap(Mono::error)))
                : Mono.empty();
        return own(check.then(claiming(statements::check)));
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

    /** Checks the leases inside a transaction of the guard or a tool, which commits next. */
    Mono<Void> checkOthers() {
        return own(claiming(statements::check));
    }

    /** Revokes the gate, waits for the running requests, checks and commits. A failure rolls back. */
    public Mono<Void> commit(Mono<Void> ofDriver, Mono<Void> rollbackOfDriver) {
        return own(quiet().then(Mono.defer(() -> {
                    Throwable doomed = failure;
                    if (doomed != null) {
                        return Mono.error(doomed);
                    }
                    return mayHaveWritten
                            ? claiming(claims -> statements.commit(claims, ofDriver))
                            : statements.commit(List.of(), ofDriver);
                }))
                .doOnSuccess(committed -> hasBegun = false)
                .onErrorResume(error -> rollBack(rollbackOfDriver)
                        .then(error == failure || error instanceof StaleTokenException ? Mono.empty() : compareAll())
                        // above READ COMMITTED, a changed fence first shows as a conflict
                        .onErrorComplete(e -> !(e instanceof StaleTokenException) || isMaybeCommitted(error))
                        .then(Mono.error(error))));
    }

    private boolean isMaybeCommitted(Throwable error) {
        return error instanceof FencingGuardException own
                ? own.isOutcomeUnknown()
                : chain.guard().transactions().dialect().endsConnection(error);
    }

    /** Revokes the gate, waits for the running requests, and rolls back. After an error, the connection is unusable. */
    public Mono<Void> rollBack(Mono<Void> ofDriver) {
        return link.limit(quiet())
                .then(Mono.defer(() -> link.limit(statements.rollBack(ofDriver))))
                .doOnSuccess(rolledBack -> hasBegun = false)
                .doOnError(e -> link.markUnusable());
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
                Gate.Request request = other == null || other.gate() == gate ? null : other.gate().tryAdmit();
                if (request != null) {
                    borrowed.add(request);
                }
                SqlSession<?> holder = other == null || request == null ? null : other.session();
                claims.add(new CommitCheck.Claim(FencedLeases.name(token), token, holder));
            });
            return step.apply(claims).doFinally(end -> borrowed.forEach(Gate.Request::end));
        });
    }

    /** Throws unless a reply for {@link OperatorCalls#token} names the claim's token and holder. */
    static void requireHighest(CommitCheck.Claim claim, String reply) {
        FencingToken own = claim.token();
        FencingToken highest = OperatorCalls.token(reply).orElse(null);
        if (highest == null || highest.value() < own.value()) {
            String message = "resource '" + excerpt(claim.resource()) + "' has lost its advance to token " + own.value();
            throw new FencingGuardException(Kind.PERMANENT, message + ": acquire the lock again", null);
        }
        if (highest.value() > own.value() || !highest.holder().equals(own.holder())) {
            throw new StaleTokenException(claim.resource(), own.value(), highest.value(), null);
        }
    }

    /** Gives the guard's statements the leases of the borrower, and reports their errors to the observer. */
    private Mono<Void> own(Mono<Void> step) {
        return chain.guard().observed(step).onErrorStop().contextWrite(ofSubscriber -> chain.context);
    }
}
