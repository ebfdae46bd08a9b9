package io.reactivelock.fencing.internal.mysql;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.internal.BeginOptions;
import io.reactivelock.fencing.internal.MonitoredSession;
import io.reactivelock.fencing.internal.SessionState;
import io.reactivelock.fencing.internal.TransactionFence;
import io.reactivelock.fencing.internal.mysql.MySqlEntryCalls.Left;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.internal.session.SqlSession;
import io.reactivelock.fencing.internal.text.StatementKind;
import io.reactivelock.fencing.internal.text.UserStatement;
import io.reactivelock.fencing.postgresql.FenceCall;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * The entries on MySQL and MariaDB. An entry only shows the session to the next holder and to enforced tables. The check
 * is a step of its own, which precedes each commit and each statement that may commit. It comes last because its lock
 * makes every advance wait. The comparison at the entry only spares a stale holder its work.
 *
 * <p>DDL or a deadlock ends a transaction there, but the session accepts further statements. Auto-commit is therefore
 * off from the entry to the end, so that these statements wait for a check too. The exception is a statement that can
 * commit by itself anyway. It runs in real auto-commit, where a named lock keeps the next holder out.
 *
 * <pre>{@code
 * event                                    Entry        Begin                  Mode
 * ---------------------------------------  -----------  ---------------------  --------------------------
 * a call of the guard is sent              UNCERTAIN
 * the session has entered                  ENTERED
 * a statement or a mode has come since     USED
 * a procedure or DDL has passed its check  CALLED
 * the application begins                                EXPLICIT               that of the session
 * it has begun before the loan                          EXPLICIT               AUTO_COMMIT
 * a write in auto-commit                                HIDDEN                 AUTO_COMMIT
 * one that can commit, where that is safe               NONE                   AUTO_COMMIT
 * a statement leaves its own transaction                EXPLICIT
 * a deadlock in Mode.AUTO_COMMIT                        UNDONE
 * the next statement after that                         HIDDEN
 * the application turns auto-commit off                                        TURNED_MANUAL, if it was on
 * a commit, a rollback, or no transaction  OUTSIDE      IMPLICIT               MANUAL
 * }</pre>
 *
 * <p>{@link MySqlAutoCommitEmulation} decides the step after a statement. The fields describe one transaction. Its steps follow
 * each other, but can run on different threads.
 */
final class MySqlTransactionFence implements TransactionFence {

    private static final Logger LOG = Loggers.getLogger(MySqlTransactionFence.class);

    private static final String OWN_CHECK = "SAVEPOINT reactive_lock_checked";

    /** What the session has of the guard. It only grows until the end of the transaction. */
    private enum Entry {
        OUTSIDE,
        /** It may have named locks or variables, so it must leave. */
        UNCERTAIN,
        ENTERED,
        /** It has also got a statement or a mode for the transaction, which the guard must therefore not end. */
        USED,
        /** It has also run a procedure or DDL, whose commits nobody has checked one by one. */
        CALLED
    }

    /** Who has begun the transaction. */
    private enum Begin {
        /** The first statement, because auto-commit is off. */
        IMPLICIT,
        /** The application, so that a further BEGIN would commit it. */
        EXPLICIT,
        /** The application in auto-commit, but a deadlock has rolled it back. The bare session is in auto-commit again. */
        UNDONE,
        /** The guard, while the application believes that no transaction is open. */
        HIDDEN,
        /** Nobody: the statement runs in real auto-commit. */
        NONE
    }

    /** The application's mode of auto-commit. */
    private enum Mode {
        MANUAL,
        /** The bare session would be in auto-commit if a statement ended the transaction. */
        AUTO_COMMIT,
        /** The session returns to auto-commit at the end, and the driver then turns it off. */
        TURNED_MANUAL
    }

    private final MonitoredSession<?> link;
    private final MySqlFences fences;
    private final MySqlErrors errors;
    private final String what;
    private final SessionState notes;
    private final MySqlEntryCalls calls;
    private final MySqlAutoCommitEmulation sequels;

    private volatile Entry entry = Entry.OUTSIDE;
    private volatile Begin begin = Begin.IMPLICIT;
    private volatile Mode mode = Mode.MANUAL;

    /** Tells the driver of a transaction that a statement in real auto-commit has left open. */
    private volatile Mono<Void> adopt = Mono.empty();

    // Each of these three facts can hold in every state.

    /** Whether the driver has given the transaction settings, which only its own commit or rollback undoes. */
    private volatile boolean needsDriver;

    /** Whether the extra check for {@link MySqlReleasedTriggers} is done or needless in this transaction. */
    private volatile boolean hasPassedRow;

    /** Whether the application has called {@code check} itself, and so relies on this very transaction. */
    private volatile boolean hasOwnCheck;

    MySqlTransactionFence(
            MonitoredSession<?> link,
            MySqlFences fences,
            MySqlErrors errors,
            String what,
            SortedMap<String, FencingToken> tokens,
            SessionState notes) {
        this.link = link;
        this.fences = fences;
        this.errors = errors;
        this.what = what;
        this.notes = notes;
        this.calls = new MySqlEntryCalls(link, fences, errors, what, tokens);
        this.sequels = new MySqlAutoCommitEmulation(link, calls, fences.warnings(), what);
    }

    private void reach(Entry next) {
        if (entry.compareTo(next) < 0) {
            entry = next;
        }
    }

    @Override
    public FenceCall highestToken(String resource) {
        return MySqlFenceSql.highestToken(resource);
    }

    @Override
    public Mono<Void> advance(SortedMap<String, FencingToken> due) {
        return due.isEmpty() ? Mono.empty() : calls.enter(due.keySet(), "advance");
    }

    @Override
    public Mono<Void> open(SortedMap<String, FencingToken> due) {
        return enter(due.keySet(), "");
    }

    /**
     * The comparison runs in a short transaction of its own, so that it gives the application's transaction no snapshot.
     * It is left out after a SET TRANSACTION, because that mode applies only to the very next transaction.
     */
    private Mono<Void> enter(Set<String> due, String furtherStep) {
        boolean hasMode = notes.takePendingMode();
        String steps = "enter," + (hasMode ? "" : "compare,") + (mode == Mode.MANUAL ? "" : "resume,");
        return calls.enter(due, steps + furtherStep)
                .doFirst(() -> reach(Entry.UNCERTAIN))
                .doOnSuccess(entered -> reach(hasMode ? Entry.USED : Entry.ENTERED));
    }

    /** The driver would send a BEGIN, which commits, unless the server has reported an open transaction. */
    @Override
    public Mono<Void> begin(Mono<Void> ofDriver, BeginOptions beginning) {
        if (begin == Begin.EXPLICIT) {
            return beginning.isPlain() ? Mono.empty() : check().then(ofDriver);
        }
        begin = Begin.EXPLICIT;
        if (hasEntered()) {
            needsDriver = true;
            return check().then(ofDriver);
        }
        mode = link.session().state() == SqlSession.State.AUTO_COMMIT ? Mode.AUTO_COMMIT : Mode.MANUAL;
        needsDriver |= !beginning.isPlain() || mode == Mode.MANUAL;
        if (!needsDriver) {
            return enter(Set.of(), "begin");
        }
        return beginning.isReadOnly() ? ofDriver : enter(Set.of(), "").then(ofDriver);
    }

    @Override
    public void endThroughDriver() {
        needsDriver = true;
    }

    @Override
    public void adoptFromAutoCommit() {
        begin = Begin.EXPLICIT;
        mode = Mode.AUTO_COMMIT;
        needsDriver = true;
    }

    @Override
    public boolean isUndone() {
        return begin == Begin.UNDONE && mode == Mode.AUTO_COMMIT;
    }

    @Override
    public void stayManual() {
        mode = mode == Mode.MANUAL ? Mode.MANUAL : Mode.TURNED_MANUAL;
    }

    /**
     * A statement that can commit would see and end a hidden transaction, so it gets none if named locks suffice. A
     * plain write or batch keeps that transaction, which also stops the advance of a release without named locks.
     */
    @Override
    public Mono<Void> beforeAutoCommitStatement(
            UserStatement statement, SortedMap<String, FencingToken> due, Mono<Void> stopAutoCommit) {
        mode = Mode.AUTO_COMMIT;
        begin = Begin.HIDDEN;
        if (!statement.mayWrite() || !MySqlAutoCommitEmulation.needsCheck(statement)) {
            return hide(statement, due, stopAutoCommit);
        }
        Mono<String> reason = notes.hasPendingMode()
                ? Mono.just("a SET may have chosen the mode of the next transaction")
                : calls.needsTransaction(false);
        return reason.doOnNext(fences.warnings()::hidden)
                .hasElement()
                .flatMap(hides ->
                        hides ? hide(statement, due, stopAutoCommit) : runAlone(statement, due, stopAutoCommit));
    }

    /** A driver with several hosts changes its session between statements, unless it knows of the transaction. */
    private Mono<Void> hide(UserStatement statement, SortedMap<String, FencingToken> due, Mono<Void> stopAutoCommit) {
        return stopAutoCommit
                .then(open(due))
                .then(Mono.defer(() -> statement.mayWrite() ? hold(statement) : Mono.empty()))
                .then(Mono.defer(() -> sequels.beforeHidden(statement)));
    }

    private Mono<Void> runAlone(
            UserStatement statement, SortedMap<String, FencingToken> due, Mono<Void> stopAutoCommit) {
        return open(due)
                .then(Mono.defer(() -> calls.holdAlone().onErrorMap(this::ofCheck)))
                .flatMap(isAutoCommitStatement -> {
                    noteCall(statement);
                    if (!isAutoCommitStatement) {
                        return stopAutoCommit.then(sequels.beforeHidden(statement));
                    }
                    begin = Begin.NONE;
                    adopt = stopAutoCommit;
                    return Mono.empty();
                });
    }

    /** A failed check leaves the session able to write, so the statement waits for each reply. */
    @Override
    public Mono<Void> before(UserStatement statement, boolean isReadOnly, UnaryOperator<Mono<Void>> step) {
        if (begin == Begin.UNDONE) {
            begin = mode == Mode.AUTO_COMMIT ? Begin.HIDDEN : Begin.IMPLICIT;
        }
        boolean enters = !hasEntered() && (statement.needsEntry(isReadOnly) || statement.has(StatementKind.BEGIN));
        boolean isEmpty = enters && !notes.mayHaveUnseenWrites();
        if (isEmpty && statement.opens() && !statement.mayWrite() && notes.hasPendingMode()) {
            // This BEGIN has nothing to commit, and a check would use up the mode that is meant for it.
            return step.apply(enter(Set.of(), ""));
        }
        if (!enters
                && !MySqlAutoCommitEmulation.needsCheck(statement)
                && !fences.releasedTriggers().concern(statement, hasPassedRow)) {
            noteUse();
            return Mono.empty();
        }
        return step.apply((enters ? enter(Set.of(), "") : Mono.<Void>empty())
                .then(Mono.defer(() -> hold(statement)))
                .then(Mono.defer(() -> mode == Mode.AUTO_COMMIT ? sequels.beforeBegun(statement) : Mono.empty())));
    }

    @Override
    public boolean mayCommit(UserStatement statement) {
        return MySqlAutoCommitEmulation.mayCommit(statement);
    }

    /** Checks ahead of a statement that may commit, or that a released trigger would reject. */
    private Mono<Void> hold(UserStatement statement) {
        boolean isFirst = entry == Entry.ENTERED && begin == Begin.IMPLICIT && !notes.isExposed();
        reach(Entry.UNCERTAIN);
        noteUse();
        if (MySqlAutoCommitEmulation.needsCheck(statement)) {
            return checkBefore(statement, isFirst)
                    .onErrorMap(this::ofCheck)
                    .doOnSuccess(held -> noteCall(statement))
                    .then();
        }
        return fences.releasedTriggers().concern(statement, hasPassedRow)
                ? fences.releasedTriggers()
                        .exist(link, begin != Begin.HIDDEN)
                        .filter(Boolean::booleanValue)
                        .flatMap(exist -> calls.hold("write"))
                        .doOnSuccess(passed -> hasPassedRow = true)
                        .onErrorMap(this::ofCheck)
                        .then()
                : Mono.empty();
    }

    private Mono<Reply> checkBefore(UserStatement statement, boolean isFirst) {
        if (!statement.mayWrite()) {
            return calls.hold("check");
        }
        return isFirst && statement.weight() == StatementKind.PROCEDURE
                ? calls.holdForFirst()
                : calls.holdForStatement(begin != Begin.HIDDEN);
    }

    private void noteUse() {
        if (hasEntered()) {
            reach(Entry.USED);
        }
    }

    private void noteCall(UserStatement statement) {
        if (statement.weight() == StatementKind.PROCEDURE) {
            reach(Entry.CALLED);
        }
    }

    @Override
    public boolean needsStepAfter(UserStatement statement) {
        return statement.boundary() != null
                || (mode == Mode.AUTO_COMMIT
                        && (statement.weight() == StatementKind.PROCEDURE
                                || begin == Begin.UNDONE
                                || begin == Begin.HIDDEN));
    }

    /** A statement that ends the transaction does so without the driver's methods, as on the bare connection. */
    @Override
    public Mono<AfterStatement> after(UserStatement statement, boolean hasFailed) {
        hasPassedRow = false;
        hasOwnCheck &= hasFailed || !statement.ends() || statement.opens();
        return sequel(statement, hasFailed).doOnNext(sequel -> {
            if (sequel != AfterStatement.STAY) {
                needsDriver = false;
            } else if (begin != Begin.IMPLICIT || (statement.opens() && !hasFailed)) {
                begin = Begin.EXPLICIT;
            }
        });
    }

    /** Chooses the step that leaves the session as a bare connection would be after the same statement. */
    private Mono<AfterStatement> sequel(UserStatement statement, boolean hasFailed) {
        if (begin == Begin.NONE) {
            return ask(calls.afterAlone())
                    .flatMap(left -> left == Left.NONE
                            ? Mono.just(AfterStatement.LEAVE)
                            : adopt.thenReturn(AfterStatement.STAY));
        }
        if (begin == Begin.UNDONE && !MySqlAutoCommitEmulation.needsCheck(statement)) {
            notes.loseCounts();
            return Mono.just(AfterStatement.COMMIT); // a driver may have sent the rest of its batch after the deadlock
        }
        boolean isHidden = begin == Begin.HIDDEN;
        if (isHidden && !MySqlAutoCommitEmulation.needsCheck(statement)) {
            notes.loseCounts();
            return sequels.ofPlain(statement, hasFailed);
        }
        // An own check must fail the next commit if its transaction has ended, so that transaction stays.
        AfterStatement known = MySqlAutoCommitEmulation.byText(
                statement, hasFailed, isHidden, mode == Mode.AUTO_COMMIT && !hasOwnCheck);
        if (known != null) {
            if (isHidden && !statement.has(StatementKind.BEGIN)) {
                notes.loseCounts();
            }
            return Mono.just(known);
        }
        return ask(calls.afterStatement()).flatMap(left -> sequels.byServer(left, statement, hasFailed, isHidden));
    }

    private Mono<Left> ask(Mono<Left> question) {
        notes.loseCounts();
        return question.onErrorMap(e -> errors.endsConnection(e) ? e : calls.ofCheckAfterStatement(e))
                .doOnNext(left -> entry = left == Left.NONE ? Entry.OUTSIDE : entry);
    }

    @Override
    public @Nullable String obstacle(UserStatement statement, boolean isAutoCommitStatement) {
        return MySqlStatements.obstacle(statement, isAutoCommitStatement, notes.hasLostCounts());
    }

    /**
     * A released client can have enforced a table since this process asked. After an own check, a deadlock must fail the
     * commit, so the transaction stays.
     */
    @Override
    public Throwable explain(Throwable error) {
        if (begin == Begin.EXPLICIT && mode == Mode.AUTO_COMMIT && !hasOwnCheck && errors.isDeadlock(error)) {
            begin = Begin.UNDONE;
        }
        if (errors.isUnguarded(error)) {
            fences.releasedTriggers().forget();
        }
        return error;
    }

    @Override
    public boolean hasEntered() {
        return entry.compareTo(Entry.ENTERED) >= 0;
    }

    /** A savepoint exists only in the checked transaction, so the commit can tell that one from a later one. */
    @Override
    public Mono<Void> beforeOwnCheck() {
        return Mono.defer(() -> hasOwnCheck || link.session().state() != SqlSession.State.OPEN
                ? Mono.empty()
                : link.sendWithoutTimeout(OWN_CHECK)
                        .doOnSuccess(set -> hasOwnCheck = true)
                        .then());
    }

    @Override
    public Mono<Void> check() {
        reach(Entry.UNCERTAIN);
        return calls.hold("check").onErrorMap(this::ofCheck).then();
    }

    /** One procedure checks, commits and leaves, and only its own row confirms the commit. */
    @Override
    public Mono<Void> commit(Mono<Void> ofDriver) {
        Mono<?> isStillChecked = hasOwnCheck
                ? link.send("RELEASE " + OWN_CHECK).onErrorMap(errors::isMissingSavepoint, this::ended)
                : Mono.empty();
        // A failure of that step does not undo the commit.
        Mono<Void> after = needsDriver ? ofDriver.doOnError(this::evict) : Mono.empty();
        return isStillChecked
                .then(Mono.defer(() -> {
                    reach(Entry.UNCERTAIN);
                    // A driver skips its own commit unless a transaction is open, so it gets an empty one.
                    return calls.commit(needsDriver);
                }))
                .onErrorMap(this::ofCommit)
                .then(after.onErrorComplete())
                .doOnSuccess(committed -> forget());
    }

    private void evict(Throwable error) {
        LOG.warn("The driver has failed after a confirmed commit, so its connection is closed", error);
        link.markUnusable();
    }

    /** A driver skips its own rollback if the last reply has reported no transaction, so the procedure rolls back. */
    @Override
    public Mono<Void> rollBack(Mono<Void> ofDriver) {
        return (needsDriver || entry == Entry.OUTSIDE ? ofDriver : Mono.<Void>empty()).then(Mono.defer(this::leave));
    }

    private Mono<Void> leave() {
        return (entry == Entry.OUTSIDE ? Mono.empty() : link.send("CALL fencing_guard_leave()"))
                .doOnSuccess(left -> forget())
                .then();
    }

    private void forget() {
        entry = Entry.OUTSIDE;
        begin = Begin.IMPLICIT;
        mode = Mode.MANUAL;
        needsDriver = false;
        hasPassedRow = false;
        hasOwnCheck = false;
    }

    private Throwable ofCheck(Throwable error) {
        return entry == Entry.CALLED ? calls.ofCheckAfterStatement(error) : calls.ofCheck(error);
    }

    /** A lost reply and a conflict of the commit itself stay the driver's errors, as on the bare connection. */
    private Throwable ofCommit(Throwable error) {
        return errors.endsConnection(error) || errors.isDeadlock(error) ? error : ofCheck(error);
    }

    private FencingGuardException ended(Throwable cause) {
        return new FencingGuardException(
                Kind.PERMANENT,
                what + ": the fenced transaction ended before its commit, by DDL, a commit or an ignored deadlock, or"
                        + " its first check was inside NESTED; its uncommitted writes were rolled back; run DDL"
                        + " outside the transaction, roll back after a deadlock, and check before NESTED begins",
                cause);
    }
}
