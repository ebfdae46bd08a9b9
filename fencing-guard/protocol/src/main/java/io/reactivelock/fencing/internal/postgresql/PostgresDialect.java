package io.reactivelock.fencing.internal.postgresql;

import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.GuardObservation;
import io.reactivelock.fencing.internal.CallRunner;
import io.reactivelock.fencing.internal.Dialect;
import io.reactivelock.fencing.internal.Fences;
import io.reactivelock.fencing.internal.GuardTransaction;
import io.reactivelock.fencing.internal.Isolation;
import io.reactivelock.fencing.internal.LeaseLookup;
import io.reactivelock.fencing.internal.MonitoredSession;
import io.reactivelock.fencing.internal.Operations;
import io.reactivelock.fencing.internal.SqlPool;
import io.reactivelock.fencing.internal.liveness.SessionInspector;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.fencing.internal.session.SqlSession;
import io.reactivelock.fencing.internal.text.StatementText;
import io.reactivelock.fencing.internal.text.UserStatement;
import io.reactivelock.fencing.postgresql.FenceCall;
import io.reactivelock.fencing.postgresql.FenceErrors;
import io.reactivelock.fencing.postgresql.FenceErrors.Stage;
import io.reactivelock.fencing.postgresql.OwnTransaction;
import io.reactivelock.shared.internal.TextCache;
import io.reactivelock.sql.internal.ForeignTransactionException;
import io.reactivelock.sql.internal.StandbyWarning;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** The errors and the transactions of PostgreSQL. */
public final class PostgresDialect implements Dialect {
    /** The warning for a BEGIN inside an open transaction, where it has no effect. */
    private static final String ALREADY_OPEN = "25001";

    /** The first statement of a transaction has the transaction's own time, if it is sent as plain text. */
    private static final String IS_NEW_TRANSACTION =
            "pg_catalog.now() OPERATOR(pg_catalog.=) pg_catalog.statement_timestamp()";

    /** The warning with which the fence's trigger reports a session that it has ended. */
    private static final String ENDED = "01FG0";

    private static final Pattern ENDED_SESSION =
            Pattern.compile("ended session (\\d+), whose transaction outlasted its lease of \"(.*)\"", Pattern.DOTALL);

    /** The server ends a process and not a transaction, and no query can close the time before that signal arrives. */
    private static final String ENDED_BEHIND_POOLER =
            "The guard has ended a session behind a pooler. If its transaction"
                    + " finished at that moment, the pooler may have given the session to another client, whose statement has"
                    + " then failed. To rule that out, create fencing_guard_ends_no_session() in the database";

    private final GuardObservation observation;
    private final SqlPool<?> pool;
    private final FenceErrors errors;
    private final String begin;
    private final PreparedCalls calls;
    private final InstalledSchema schema;

    /** The guard's statements with the name of each schema. Literals are added later, so all leases share an entry. */
    private final TextCache<TextCache<String>> qualified = new TextCache<>(
            name -> new TextCache<>(sql -> StatementText.qualified(sql, PostgresStatements.code(sql, false), name)));

    public PostgresDialect(SqlPool<?> pool, FencingGuardOptions options) {
        this.observation = GuardObservation.of(options);
        this.pool = pool;
        this.calls = new PreparedCalls(pool);
        this.schema = new InstalledSchema(pool, calls);
        this.errors = new FenceErrors(pool::state);
        this.begin = OwnTransaction.begin(options);
    }

    /** Sends a text that starts with BEGIN. A driver's own method would hide the warning, or wait for the reply. */
    private static Mono<Reply> begin(MonitoredSession<?> link, String sql) {
        return link.send(sql).flatMap(reply -> {
            for (Reply.Notice notice : reply.notices()) {
                if (ALREADY_OPEN.equals(notice.state())) {
                    return Mono.error(link.foreignTransaction());
                }
            }
            return Mono.just(reply);
        });
    }

    /**
     * Begins a transaction with a call that replies with one row, in one round trip. BEGIN has a reply of its own, so
     * that an error of the call cannot hide its warning. In a foreign transaction the call runs too, but nothing
     * commits it, because that connection is closed.
     */
    Mono<Reply> begin(MonitoredSession<?> link, FenceCall call) {
        Sql sql = calls.of(link, call);
        return MonitoredSession.pipeline(begin(link, "BEGIN"), link.row(sql).materialize())
                .flatMap(end -> {
                    Throwable error = end.getThrowable();
                    if (error == null) {
                        return Mono.justOrEmpty(end.get());
                    }
                    return calls.givesUpAfter(sql, error)
                            ? link.send("ROLLBACK").then(begin(link, call))
                            : Mono.error(error);
                });
    }

    PreparedCalls calls() {
        return calls;
    }

    InstalledSchema schema() {
        return schema;
    }

    /**
     * Fails if a synchronous standby did not confirm a commit. After a cancelled wait for the standby, PostgreSQL
     * reports success with only a warning, although a failover can still lose that commit. (E10)
     */
    static Mono<Reply> confirmed(String what, Mono<Reply> commit) {
        return commit.doOnNext(reply -> {
            for (Reply.Notice notice : reply.notices()) {
                if (StandbyWarning.matches(notice.state(), notice.routine())) {
                    throw FenceErrors.unconfirmed(what, notice.message());
                }
            }
        });
    }

    /**
     * Returns a form whose commit is a text that fails if the transaction was aborted or replaced. A bare COMMIT would
     * roll an aborted transaction back without an error, and would commit one that the work has begun itself. (E5)
     */
    GuardTransaction.Plan form(String what, Function<GuardTransaction<?>, Mono<Boolean>> open, String commit) {
        return new GuardTransaction.Plan(
                what,
                open,
                transaction -> confirmed(what, transaction.sendCommit(commit))
                        .onErrorMap(e -> errors.ofUser(what, Stage.COMMIT, e)));
    }

    @Nullable
    String state(Throwable error) {
        return pool.state(error);
    }

    FenceErrors errors() {
        return errors;
    }

    @Override
    public Throwable ofConnecting(String what, Throwable error) {
        return errors.ofConnecting(what, error);
    }

    @Override
    public Throwable translateGuardError(String what, Stage stage, Throwable error) {
        return errors.own(what, stage, error);
    }

    @Override
    public Throwable translateUserError(String what, Stage stage, Throwable error) {
        return errors.ofUser(what, stage, error);
    }

    @Override
    public boolean endsConnection(Throwable error) {
        return errors.isLost(error);
    }

    @Override
    public boolean isLost(Throwable error) {
        return errors.isLost(error);
    }

    @Override
    public <T> Mono<T> inAutoCommit(MonitoredSession<?> link, String what, Supplier<Mono<T>> call) {
        return link.session().state() == SqlSession.State.OPEN ? Mono.error(link.foreignTransaction()) : call.get();
    }

    /**
     * Never interrupts a commit. One that waits for a standby is already committed locally, so an interrupt would not
     * undo it, but would show its rows before they are safe from a failover. (E10)
     */
    @Override
    public Mono<Void> interrupt(MonitoredSession<?> link, boolean isLast) {
        return link.isCommitting() ? Mono.empty() : link.session().interrupt();
    }

    @Override
    public SessionInspector inspector() {
        return PostgresInspector.INSTANCE;
    }

    /** PostgreSQL answers a second BEGIN with a warning and not an error, so {@link #begin} looks for that instead. */
    @Override
    public boolean isForeignTransaction(Throwable error) {
        return false;
    }

    /** The statements follow the question at once. Inside a foreign transaction, they end with its connection. */
    @Override
    public <T> Mono<T> unlessInTransaction(MonitoredSession<?> link, String what, Mono<T> statements) {
        Mono<Reply> isClean = link.row(Sql.of("SELECT " + IS_NEW_TRANSACTION))
                .onErrorMap(e -> "25P02".equals(pool.state(e)) ? link.foreignTransaction() : e)
                .flatMap(reply -> reply.isTrue() ? Mono.just(reply) : Mono.error(link.foreignTransaction()))
                // any other error reaches the statements too, or leaves their own outcome true
                .onErrorComplete(e -> !(e instanceof ForeignTransactionException));
        return MonitoredSession.pipeline(isClean, statements);
    }

    @Override
    public GuardTransaction.Plan unfenced(String what, Isolation level) {
        String sql = level == Isolation.READ_COMMITTED
                ? begin
                : begin.replace(Isolation.READ_COMMITTED.clause(), level.clause());
        return form(
                what,
                transaction -> begin(transaction.monitored(), transaction.hasStartedWork() ? "ROLLBACK; " + sql : sql)
                        .thenReturn(true),
                OwnTransaction.commit());
    }

    @Override
    public Mono<Isolation> isolation(MonitoredSession<?> link) {
        return link.row(Sql.of("SHOW default_transaction_isolation")).map(reply -> Isolation.parse(reply.text()));
    }

    @Override
    public boolean mayTakeSnapshot(UserStatement statement) {
        return statement.needsEntry(false);
    }

    @Override
    public Mono<Boolean> keepsSnapshot(MonitoredSession<?> link, @Nullable Boolean isRepeatableRead) {
        return link.sendWithoutTimeout("SHOW transaction_isolation")
                .map(reply -> Isolation.parse(reply.text()).compareTo(Isolation.REPEATABLE_READ) >= 0)
                .onErrorComplete(error -> "25P02".equals(state(error)));
    }

    @Override
    public boolean endsTransaction(String sql) {
        return StatementText.endsTransaction(sql);
    }

    @Override
    public UserStatement read(UserStatement earlier, String sql) {
        return PostgresStatements.read(earlier, sql);
    }

    /** The server has no function for the counts of an earlier statement, so no statement asks for them. */
    @Override
    public String withRowCount(String sql, long rows) {
        return sql;
    }

    @Override
    public Mono<String> locate(MonitoredSession<?> link) {
        return schema.locate(link);
    }

    @Override
    public Mono<Void> learnVersion(MonitoredSession<?> link) {
        return schema.learnVersion(link);
    }

    @Override
    public String qualified(String sql, String schema) {
        return qualified.of(schema).of(sql);
    }

    @Override
    public Sql forDriver(Sql statement) {
        return statement.needsLiterals() ? Sql.of(PostgresText.of(statement.text(), statement.values())) : statement;
    }

    @Override
    public boolean lacksGuard(Throwable error) {
        String state = pool.state(error);
        return ("42P01".equals(state) || "42883".equals(state))
                && String.valueOf(error.getMessage()).contains("fencing_guard");
    }

    /** Any statement that changes a fence can have ended a session, so the server reports each one in a warning. */
    @Override
    public void onReply(Reply reply) {
        for (Reply.Notice notice : reply.notices()) {
            if (ENDED.equals(notice.state())) {
                Matcher ended = ENDED_SESSION.matcher(notice.message());
                if (ended.find()) {
                    observation.sessionEnded(ended.group(2), Long.parseLong(ended.group(1)));
                    if (calls.hasPooler()) {
                        schema.warnOnce(ENDED_BEHIND_POOLER);
                    }
                }
            }
        }
    }

    @Override
    public Mono<Void> rollBack(MonitoredSession<?> link) {
        return link.session().state() == SqlSession.State.AUTO_COMMIT
                ? Mono.empty()
                : link.send("ROLLBACK").then();
    }

    /**
     * Discards a connection that leads to a standby, so that a retry can reach the primary. The same error occurs if
     * the work has made only its own transaction read-only, so the session is asked first. (E18)
     */
    @Override
    public <T> Mono<T> failed(MonitoredSession<?> link, Throwable error) {
        if (!errors.isReadOnly(error)) {
            return GuardTransaction.fail(error);
        }
        return link.row(Sql.of("SHOW transaction_read_only"))
                .map(reply -> reply.text().equals("off"))
                .onErrorReturn(false)
                .flatMap(isWritable -> {
                    if (isWritable) {
                        return Mono.error(error);
                    }
                    link.markUnusable();
                    return Mono.error(FenceErrors.ofDiscarded(error));
                });
    }

    @Override
    public Fences fences(CallRunner<?> runner, LeaseLookup leases) {
        return new PostgresFences(runner, this, leases);
    }

    @Override
    public Operations operations(CallRunner<?> runner) {
        return new PostgresOperations(runner, this);
    }
}
