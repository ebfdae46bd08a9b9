package io.reactivelock.fencing.r2dbc.tools;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.R2dbcTransientResourceException;
import io.reactivelock.fencing.internal.CallRunner;
import io.reactivelock.fencing.internal.mysql.MySqlWaits;
import io.reactivelock.fencing.r2dbc.tools.Tools.Names;
import io.reactivelock.sql.internal.MySqlFailure;
import java.util.Collection;
import java.util.regex.Pattern;
import reactor.core.publisher.Mono;

/** The tools on MySQL and MariaDB. */
record MySqlTools(CallRunner<Connection> runner) implements Tools {
    private static final Pattern LOCKING =
            Pattern.compile("\\b(FOR\\s+(UPDATE|SHARE)|LOCK\\s+IN\\s+SHARE\\s+MODE)\\b", Pattern.CASE_INSENSITIVE);

    @Override
    public boolean isLocking(String sql) {
        return LOCKING.matcher(sql).find();
    }

    @Override
    public <T> Mono<T> lockRows(Connection connection, String what, Mono<T> select) {
        return Mono.defer(() -> MySqlWaits.inTurn(
                        runner.join(connection, what), runner.options().lockTimeout(), select))
                .onErrorMap(e -> isOfRowFunction(e) ? e : runner.explain(what, e));
    }

    /** r2dbc-mariadb reports a wrong column type like this. Without a number, it would count as a lost connection. */
    private static boolean isOfRowFunction(Throwable error) {
        return error instanceof R2dbcTransientResourceException && MySqlFailure.number(error) == 0;
    }

    @Override
    public Names names(Collection<String> names) {
        return new LockSlots(runner, names);
    }

    @Override
    public Mono<Void> createSchemaOfNames() {
        return LockSlots.createSchema(runner);
    }

    @Override
    public boolean hidesConflicts() {
        return true;
    }
}
