package io.reactivelock.fencing.internal.postgresql;

import io.reactivelock.fencing.internal.MonitoredSession;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.fencing.internal.session.SqlSession;
import io.reactivelock.fencing.postgresql.FenceCall;
import io.reactivelock.fencing.postgresql.PostgresFence;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Begins the transaction of {@code lockAndWrite}, whose first call advances and locks the fence. If the driver prefers
 * it, BEGIN and that call are one request with literals. That request needs a function which older schemas lack, so the
 * first transaction looks it up. Thread-safe.
 */
final class AdvancingBegin {
    private static final String FUNCTION = "fencing_guard_try_enter_3";
    private static final String ONE_REQUEST =
            "BEGIN; SELECT " + FUNCTION + "(" + ParameterRewriter.LEASE + ", $4::pg_catalog.int4, $5::pg_catalog.int4)";

    private static final String INSUFFICIENT_PRIVILEGE = "42501";
    private static final String UNDEFINED_FUNCTION = "42883";
    private static final String UNDEFINED_TYPE = "42704";

    private final PostgresDialect dialect;

    /** Whether the schema has the function, or null if that is unknown. */
    private volatile @Nullable Boolean hasFunction;

    AdvancingBegin(PostgresDialect dialect) {
        this.dialect = dialect;
    }

    /** Makes the next transaction look for the function again. */
    void schemaChanged() {
        hasFunction = null;
    }

    /** Begins a transaction, and emits the result of a call from {@link PostgresFence#tryEnter}. */
    Mono<Reply> send(MonitoredSession<?> monitored, FenceCall call) {
        SqlSession<?> session = monitored.session();
        Boolean known = hasFunction;
        if (Boolean.FALSE.equals(known)
                || !session.prefersOneRequest()
                || session.state() != SqlSession.State.AUTO_COMMIT) {
            return dialect.begin(monitored, call);
        }
        if (known == null) {
            Mono<Boolean> lookup = InstalledSchema.hasFunction(monitored, FUNCTION)
                    .onErrorReturn(this::isUnavailable, false)
                    // If the session finds no guard at all, the call reports that.
                    .onErrorComplete(e -> UNDEFINED_TYPE.equals(dialect.state(e)))
                    .doOnNext(found -> hasFunction = found);
            return MonitoredSession.pipeline(lookup, dialect.begin(monitored, call));
        }
        return dialect.beginInOneRequest(monitored, new Sql(ONE_REQUEST, call.parameters(), false, true))
                .onErrorResume(this::isUnavailable, unavailable -> {
                    // A routing pool can also lead to a schema that has not been upgraded.
                    return monitored
                            .send("ROLLBACK")
                            .then(dialect.begin(monitored, call))
                            .doOnNext(begun -> hasFunction = false);
                });
    }

    private boolean isUnavailable(Throwable error) {
        String state = dialect.state(error);
        return UNDEFINED_FUNCTION.equals(state) || INSUFFICIENT_PRIVILEGE.equals(state);
    }
}
