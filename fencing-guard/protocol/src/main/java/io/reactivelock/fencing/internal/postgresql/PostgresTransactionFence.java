package io.reactivelock.fencing.internal.postgresql;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.internal.BeginOptions;
import io.reactivelock.fencing.internal.MonitoredSession;
import io.reactivelock.fencing.internal.SessionState;
import io.reactivelock.fencing.internal.TransactionFence;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.fencing.internal.session.SqlSession;
import io.reactivelock.fencing.internal.text.StatementKind;
import io.reactivelock.fencing.internal.text.UserStatement;
import io.reactivelock.fencing.postgresql.FenceCall;
import io.reactivelock.fencing.postgresql.FenceErrors;
import io.reactivelock.fencing.postgresql.FenceErrors.Stage;
import io.reactivelock.fencing.postgresql.OperatorCalls;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.util.concurrent.Queues;

/**
 * The entries on PostgreSQL. An entry is the check: it keeps the token the highest until the transaction ends. The same
 * call travels in one text with each COMMIT, where it returns at once, or enters a transaction that has not entered yet.
 *
 * <pre>
 * a statement in auto-commit             runs
 * -------------------------------------  ------------------------------------------------------------------
 * only begins a transaction, or reads    as it is; the transaction enters at its next statement
 * may commit, is a batch, or sets a mode as it is, between an entry of the whole session and its end
 * the same, behind a pooler              in a hidden transaction, where the server refuses a procedure's commit
 * any other write                        in a hidden transaction, which the driver does not know of
 * </pre>
 *
 * <p>A transaction that starts with LOCK TABLE also gets an entry of the whole session.
 */
final class PostgresTransactionFence implements TransactionFence {

    /** The SQLSTATEs of the guard's routines, and those of a missing table or routine. */
    private static final Pattern OF_GUARD = Pattern.compile("FG...|42P01|42883");

    /** The SQLSTATEs of an entry that meets a higher fence, an uncommitted advance, or a disabled trigger. */
    private static final Set<String> LOST_ENTRY = Set.of("FG001", "55P03", "42883");

    private static final String ABORTED = "25P02";
    private static final String CANNOT_COMMIT = "2D000";
    private static final String POOLER = "behind a pooler, the guard cannot fence the statements that follow a commit"
            + " inside a procedure or a text; connect to the server directly, commit from the application, or exempt"
            + " this call with HeldLock.unfenced or R2dbcFencingGuard::unchecked";

    private final MonitoredSession<?> link;
    private final PostgresFences fences;
    private final PostgresDialect dialect;
    private final String what;
    private final SessionState notes;

    /** The resource, the token and the holder of each lease. */
    private final List<List<Object>> leases;

    private final SessionEntry sessionEntry;

    private volatile @Nullable Sql entry;

    /** Whether an entry has been sent. This only saves calls, because the server keeps its own note of the entry. */
    private volatile boolean hasEntered;

    /** Completes with the reply to an entry that was pipelined with the application's statements. */
    private volatile Mono<Void> entryReply = Mono.empty();

    private final AtomicInteger statementsBehindEntry = new AtomicInteger();

    /** Whether a statement was sent in auto-commit under the session's entry, so that it may have committed. */
    private volatile boolean runsAlone;

    /** Whether the application has sent a statement in this transaction. */
    private volatile boolean hasStatements;

    /** The begin of this transaction, or null if the guard could not repeat it. */
    private volatile @Nullable Mono<Void> beginAgain;

    /** Whether the transaction began in auto-commit, so that the driver may refuse to end it. */
    private volatile boolean isBegunByText;

    /** Whether the application believes that no transaction is open. */
    private volatile boolean isHidden;

    /** Whether the driver has noted an isolation level for this transaction, which only its own commit forgets. */
    private volatile boolean needsDriver;

    PostgresTransactionFence(
            MonitoredSession<?> link,
            PostgresFences fences,
            PostgresDialect dialect,
            String what,
            SortedMap<String, FencingToken> tokens,
            SessionState notes) {
        this.link = link;
        this.fences = fences;
        this.dialect = dialect;
        this.what = what;
        this.notes = notes;
        this.leases = new ArrayList<>(tokens.size());
        tokens.forEach((resource, token) -> leases.add(fences.parameters(resource, token)));
        this.sessionEntry = new SessionEntry(link, leases);
    }

    @Override
    public FenceCall highestToken(String resource) {
        return OperatorCalls.highestToken(resource);
    }

    @Override
    public Mono<Void> advance(SortedMap<String, FencingToken> due) {
        // No transaction is open, so one that follows without a call of begin has no settings to repeat.
        beginAgain = Mono.defer(() -> link.session().state() == SqlSession.State.OPEN
                ? Mono.empty()
                : link.send("BEGIN").then());
        if (due.isEmpty()) {
            return Mono.empty();
        }
        // A refused advance leaves its own transaction aborted, which a driver in auto-commit would not roll back.
        return own(advancing(due)).doOnError(e -> isBegunByText = true).then();
    }

    @Override
    public Mono<Void> open(SortedMap<String, FencingToken> due) {
        return own(entering(advancing(due).add("BEGIN")))
                .doOnSuccess(entered -> hasEntered = true)
                .then();
    }

    /**
     * Begins without an entry. The entry takes the transaction's snapshot, after which the server would refuse the
     * application's choice of an isolation level. It therefore waits for the first statement.
     */
    @Override
    public Mono<Void> begin(Mono<Void> ofDriver, BeginOptions beginning) {
        needsDriver |= beginning.setsIsolation();
        // A driver that begins twice with an isolation level takes it for the level of the session afterwards.
        beginAgain = needsDriver || link.session().state() == SqlSession.State.OPEN ? null : ofDriver;
        return ofDriver;
    }

    @Override
    public void endThroughDriver() {
        needsDriver = true;
    }

    @Override
    public Mono<Void> beforeAutoCommitStatement(
            UserStatement statement, SortedMap<String, FencingToken> due, Mono<Void> stopAutoCommit) {
        isBegunByText = true;
        hasStatements = true;
        if (!statement.mayWrite()) {
            return statement.has(StatementKind.TABLE_LOCK)
                    ? enterSession(advancing(due)).then()
                    : advance(due);
        }
        if (!statement.mayChangeTransaction()
                && !statement.has(StatementKind.MODE)
                && !statement.has(StatementKind.SERIES)) {
            return hide(due);
        }
        return enterSession(advancing(due)).flatMap(isDirect -> {
            if (isDirect) {
                runsAlone = true;
                return Mono.empty();
            }
            return statement.worksAfterEnd() ? Mono.error(refusal(POOLER, null)) : hide(new TreeMap<>());
        });
    }

    /**
     * Checks in a transaction that is explicitly READ WRITE. The entry skips a read-only transaction, and maintenance
     * also runs in a session whose transactions are read-only by default.
     */
    @Override
    public Mono<Void> beforeMaintenance(SortedMap<String, FencingToken> due) {
        return own(entering(advancing(due).add("BEGIN READ WRITE")).add("COMMIT"))
                .doOnError(e -> isBegunByText = true)
                .then();
    }

    /** Opens a transaction around a write in auto-commit, because an entry lasts only as long as its transaction. */
    private Mono<Void> hide(SortedMap<String, FencingToken> due) {
        isHidden = true;
        return open(due);
    }

    /** Enters for the whole session after a script, and emits false behind a pooler. */
    private Mono<Boolean> enterSession(PostgresScript script) {
        return sessionEntry.enter(
                script.add(PostgresFences.OWN_BEGIN), dialect.schema().sessionEntry(), this::own);
    }

    /**
     * Enters ahead of a LOCK TABLE that starts a transaction, so that the next holder can free the table. An entry of
     * the transaction would take its snapshot before that lock, and fix its isolation level. The session enters
     * instead, and the transaction, which is still empty, begins again.
     */
    private Mono<Void> enterAheadOfLock(UnaryOperator<Mono<Void>> step) {
        Mono<Void> again = beginAgain;
        if (again == null || notes.isExposed() || dialect.calls().hasPooler()) {
            return Mono.empty();
        }
        return step.apply(Mono.defer(() -> enterSession(new PostgresScript().add("ROLLBACK")))
                .then(again));
    }

    /**
     * Leaves after a statement that may have committed, and checks the tokens once more. No fence can rise beside the
     * session's entry, so a refusal shows that the statement has lost it. Its commits cannot be undone then.
     */
    private Mono<Void> leaveAfterAlone() {
        return sessionEntry
                .leave(entering(new PostgresScript().add(PostgresFences.OWN_BEGIN)))
                .onErrorResume(error -> LOST_ENTRY.contains(String.valueOf(dialect.state(error)))
                        ? Mono.error(new FencingGuardException(
                                Kind.UNKNOWN,
                                what + ": the statement has lost the guard's advisory lock, and may have committed"
                                        + " after a later holder; check the data, and do not call"
                                        + " pg_advisory_unlock_all under a lock",
                                error))
                        // The statement keeps its outcome, and the rollback that follows leaves the session.
                        : Mono.empty());
    }

    /**
     * Sends the entry ahead of the first statement that needs it. A failed entry aborts the transaction, so the
     * statement need not wait for its reply. A text with a COMMIT does wait, because it would end the aborted
     * transaction without an error.
     */
    @Override
    public Mono<Void> before(UserStatement statement, boolean isReadOnly, UnaryOperator<Mono<Void>> step) {
        boolean isFirst = !hasStatements && !hasEntered;
        hasStatements = true;
        if (statement.has(StatementKind.COMMIT)) {
            // The commit of an aborted transaction rolls back, unless the text returns to a savepoint first.
            boolean mayRecover = !hasEntered && statement.mayWrite() && statement.has(StatementKind.SETTING);
            return step.apply(check().onErrorComplete(error -> isAborted(error) && !mayRecover));
        }
        if (isFirst && !isReadOnly && statement.has(StatementKind.TABLE_LOCK) && !statement.needsEntry(false)) {
            return enterAheadOfLock(step);
        }
        if (hasEntered && statementsBehindEntry.incrementAndGet() == Queues.SMALL_BUFFER_SIZE) {
            // r2dbc-postgresql queues exactly as many requests as flatMap sends, so the entry must free its slot.
            return entryReply;
        }
        if (hasEntered || !statement.needsEntry(isReadOnly) || statement.has(StatementKind.MODE)) {
            return Mono.empty();
        }
        hasEntered = true;
        statementsBehindEntry.set(1);
        entryReply = step.apply(check().onErrorComplete(error -> {
                    // A return to a savepoint can revive the transaction, so the next statement must enter again.
                    hasEntered = false;
                    return isAborted(error);
                }))
                .cache();
        entryReply.subscribe();
        return Mono.empty();
    }

    @Override
    public boolean mayCommit(UserStatement statement) {
        return runsAlone || statement.has(StatementKind.COMMIT);
    }

    @Override
    public boolean needsStepAfter(UserStatement statement) {
        return statement.ends();
    }

    @Override
    public Mono<AfterStatement> after(UserStatement statement, boolean hasFailed) {
        hasEntered &= !statement.ends();
        isHidden &= !statement.opens();
        if (link.session().state() != SqlSession.State.OPEN) {
            return (runsAlone ? leaveAfterAlone() : Mono.<Void>empty()).thenReturn(AfterStatement.LEAVE);
        }
        if (isHidden && hasFailed && hasEntered) {
            // The driver may have failed by itself, after a write. The entry still holds, and a check could only fail.
            // The commit of an aborted transaction would roll back in silence, and leave a batch its earlier counts.
            String commit = statement.has(StatementKind.SERIES) ? "SELECT 1; COMMIT" : "COMMIT";
            return PostgresDialect.confirmed(what, link.sendWithoutTimeout(commit))
                    .onErrorMap(
                            this::isAborted,
                            aborted -> new FencingGuardException(
                                    Kind.TRANSIENT,
                                    what + ": the server has rolled back all statements of this batch, because one has"
                                            + " failed; correct that one, and send the batch again",
                                    null))
                    .thenReturn(AfterStatement.LEAVE);
        }
        return Mono.just(isHidden ? AfterStatement.COMMIT : AfterStatement.STAY);
    }

    @Override
    public @Nullable String obstacle(UserStatement statement, boolean isAutoCommitStatement) {
        return !isAutoCommitStatement && statement.worksAfterEnd()
                ? "a write must not follow the end of the open transaction in one text or batch, because it would"
                        + " commit unchecked; send it by itself"
                : null;
    }

    @Override
    public Throwable explain(Throwable error) {
        return isHidden && CANNOT_COMMIT.equals(dialect.state(error)) ? refusal(POOLER, error) : error;
    }

    @Override
    public boolean hasEntered() {
        return hasEntered || sessionEntry.mayBeHeld();
    }

    @Override
    public Mono<Void> beforeOwnCheck() {
        return Mono.empty();
    }

    @Override
    public Mono<Void> check() {
        // The transaction's entry replaces the one from before a LOCK TABLE. PREPARE TRANSACTION would refuse both.
        Sql sql = sessionEntry.mayBeHeld() && !runsAlone
                ? sessionEntry.unlocking(entering(new PostgresScript())).toSql(false)
                : entry();
        return link.sendWithoutTimeout(sql).onErrorMap(this::ofCheck).then();
    }

    /**
     * The driver's commit then finds no transaction or an empty one, or ends an aborted one in its usual way. If the
     * driver has to send it, it leaves in the same round trip. That is safe after an entry, which is the check.
     */
    @Override
    public Mono<Void> commit(Mono<Void> ofDriver) {
        // A driver skips its commit without an open transaction, and would keep its setting. It gets an empty one.
        boolean sendsTwo = needsDriver && link.session().state() == SqlSession.State.OPEN;
        String end = sendsTwo ? "COMMIT; BEGIN" : "COMMIT";
        Mono<Reply> own = PostgresDialect.confirmed(what, link.sendWithoutTimeout(entry().followedBy(end)))
                .onErrorResume(this::isAborted, aborted -> isHidden ? link.send("ROLLBACK") : Mono.empty())
                .onErrorMap(this::ofCheck);
        return (sendsTwo && hasEntered ? MonitoredSession.pipeline(own, ofDriver) : own.then(ofDriver))
                .then(Mono.defer(this::leave));
    }

    @Override
    public Mono<Void> rollBack(Mono<Void> ofDriver) {
        return (isBegunByText ? dialect.rollBack(link) : Mono.<Void>empty())
                .then(ofDriver)
                .then(Mono.defer(this::leave));
    }

    private Mono<Void> leave() {
        hasEntered = false;
        runsAlone = false;
        hasStatements = false;
        beginAgain = null;
        isBegunByText = false;
        isHidden = false;
        needsDriver = false;
        return sessionEntry.leave();
    }

    private boolean isAborted(Throwable error) {
        return ABORTED.equals(dialect.state(error));
    }

    /**
     * Sends a script ahead of the application's first statement. The application has written nothing yet, so a lost
     * reply is transient, and a script whose prepared statement is gone can be repeated with literals.
     */
    private Mono<Reply> own(PostgresScript script) {
        Sql sql = dialect.calls().of(link, script);
        Mono<Reply> sent = link.send(sql)
                .onErrorResume(e -> !isAborted(e) && dialect.calls().givesUpAfter(sql, e)
                        ? dialect.rollBack(link).then(link.send(script.toSql(false)))
                        : Mono.error(e));
        return PostgresDialect.confirmed(what, sent)
                .onErrorMap(e -> dialect.translateGuardError(
                        what, Stage.OPEN, dialect.errors().ofFence(what, e)));
    }

    /** The errors of the commit itself stay the driver's, so that the application's framework translates them. */
    private Throwable ofCheck(Throwable error) {
        FenceErrors errors = dialect.errors();
        return errors.ofUser(what, Stage.OPEN, errors.ofFence(what, error)) instanceof FencingException own
                        && !errors.isLost(error)
                        && (errors.isLockTimeout(own)
                                || OF_GUARD.matcher(String.valueOf(dialect.state(error)))
                                        .matches())
                ? own
                : error;
    }

    private FencingGuardException refusal(String reason, @Nullable Throwable cause) {
        return new FencingGuardException(Kind.PERMANENT, what + ": " + reason, cause);
    }

    /**
     * Returns the calls that enter all resources, which the commit sends again. On R2DBC they have literals, because
     * the driver would hold the application's statement back until the reply to a prepared call.
     */
    private Sql entry() {
        Sql known = entry;
        if (known == null) {
            known = dialect.calls().of(link, entering(new PostgresScript()));
            entry = known;
        }
        return known;
    }

    private PostgresScript advancing(SortedMap<String, FencingToken> due) {
        return fences.advancing(new PostgresScript(), due);
    }

    /** The server keeps the plan of a prepared query, but not that of a CALL, which is cheaper in a plain text. */
    private PostgresScript entering(PostgresScript script) {
        String call = dialect.schema().entry(dialect.calls().preparesScripts(link));
        leases.forEach(lease -> script.add(call, lease));
        return script;
    }
}
