package io.reactivelock.fencing.r2dbc.tools;

import io.r2dbc.spi.Connection;
import io.reactivelock.fencing.internal.CallRunner;
import io.reactivelock.fencing.internal.MonitoredSession;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.fencing.r2dbc.tools.Tools.Names;
import java.util.Collection;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Pattern;
import reactor.core.publisher.Mono;

/** The tools on PostgreSQL. */
record PostgresTools(CallRunner<Connection> runner) implements Tools {
    private static final Pattern LOCKING =
            Pattern.compile("\\bFOR\\s+(NO\\s+KEY\\s+UPDATE|UPDATE|KEY\\s+SHARE|SHARE)\\b", Pattern.CASE_INSENSITIVE);

    private static final String LIMIT = """
            SELECT pg_catalog.set_config('fencing_guard.lock_timeout', pg_catalog.current_setting('lock_timeout'), true);
            SELECT pg_catalog.set_config('lock_timeout', '%d', true)""";

    private static final String GIVE_BACK =
            "SELECT pg_catalog.set_config('lock_timeout', pg_catalog.current_setting('fencing_guard.lock_timeout'), true)";

    @Override
    public boolean isLocking(String sql) {
        return LOCKING.matcher(sql).find();
    }

    @Override
    public <T> Mono<T> lockRows(Connection connection, String what, Mono<T> select) {
        return Mono.defer(() -> {
                    MonitoredSession<?> link = runner.join(connection, what);
                    // the statements are pipelined; an error of one cancels the others
                    return Mono.zip(
                            link.send(LIMIT.formatted(lockTimeoutMillis())), link.limit(select), link.send(GIVE_BACK));
                })
                .map(replies -> replies.getT2())
                .onErrorMap(e -> runner.explain(what, e));
    }

    @Override
    public Names names(Collection<String> names) {
        AdvisoryLocks locks = AdvisoryLocks.of(names);
        return new Names() {
            @Override
            public String what() {
                return locks.what();
            }

            @Override
            public List<Long> keys() {
                return locks.keys();
            }

            @Override
            public Function<Connection, Mono<Boolean>> locking(Mode mode) {
                Sql sql = Sql.of(mode.waits() ? locks.waiting(lockTimeoutMillis()) : locks.trying());
                return connection -> runner.inCallerTransaction(
                        connection, locks.what(), link -> link.row(sql).map(reply -> Boolean.valueOf(reply.text())));
            }
        };
    }

    @Override
    public Mono<Void> createSchemaOfNames() {
        return Mono.empty();
    }

    @Override
    public boolean hidesConflicts() {
        return false;
    }

    private long lockTimeoutMillis() {
        return runner.options().lockTimeout().toMillis();
    }
}
