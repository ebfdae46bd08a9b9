package io.reactivelock.fencing.r2dbc.tools;

import io.r2dbc.spi.Connection;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.internal.call.CallRunner;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.shared.internal.Sha256;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;
import reactor.core.publisher.Mono;

/**
 * Implements one call of {@link TransactionLock} on PostgreSQL. It takes transaction-level advisory locks for several
 * names in one round trip. The SQL fails on a standby, and at isolation levels above READ COMMITTED. All functions are
 * schema-qualified, so {@code search_path} cannot redirect them. Immutable.
 */
record AdvisoryLockSql(String description, List<Long> keys) implements NameLock {
    /**
     * A DO block returns nothing, so it leaves its result in a setting. The placeholders are the keys and the locking
     * code.
     */
    private static final String SQL = """
            DO $lock$
            DECLARE
                v_keys   pg_catalog.int8[] := '{%s}';
                v_key    pg_catalog.int8;
                v_before pg_catalog.text := pg_catalog.current_setting('lock_timeout');
            BEGIN
                IF pg_catalog.pg_is_in_recovery() THEN
                    RAISE EXCEPTION 'an advisory lock on a standby excludes no writer' USING ERRCODE = '25006';
                END IF;
                IF pg_catalog.left(pg_catalog.current_setting('transaction_isolation'), 5) OPERATOR(pg_catalog.<>) 'read ' THEN
                    RAISE EXCEPTION 'TransactionLock needs READ COMMITTED, or reads miss the commits of the last holder'
                        USING ERRCODE = 'FG004';
                END IF;
                PERFORM pg_catalog.set_config('fencing_guard.locked', 'true', true);
            %s
            END $lock$;
            SELECT pg_catalog.current_setting('fencing_guard.locked')""";

    /** Waits for each lock, and then restores lock_timeout. */
    private static final String WAIT = """
                PERFORM pg_catalog.set_config('lock_timeout', '%d', true);
                FOREACH v_key IN ARRAY v_keys LOOP
                    PERFORM pg_catalog.pg_advisory_xact_lock(v_key);
                END LOOP;
                PERFORM pg_catalog.set_config('lock_timeout', v_before, true);
            """;

    /** Takes all locks or none: an error in the block releases the locks that the block took. */
    private static final String TRY = """
                BEGIN
                    FOREACH v_key IN ARRAY v_keys LOOP
                        IF NOT pg_catalog.pg_try_advisory_xact_lock(v_key) THEN
                            RAISE lock_not_available;
                        END IF;
                    END LOOP;
                EXCEPTION WHEN lock_not_available THEN
                    PERFORM pg_catalog.set_config('fencing_guard.locked', 'false', true);
                END;
            """;

    static AdvisoryLockSql of(Collection<String> names) {
        if (names.isEmpty()) {
            throw new IllegalArgumentException("names must not be empty");
        }
        return new AdvisoryLockSql(
                "lock of " + FencingGuardException.excerpt(names.toString()),
                names.stream().map(AdvisoryLockSql::key).distinct().sorted().toList());
    }

    /** Returns the first eight bytes of the SHA-256 of the UTF-8 name, big-endian. */
    static long key(String name) {
        String valid = LockRequest.of(name).name();
        return ByteBuffer.wrap(Sha256.of(valid)).getLong();
    }

    @Override
    public Mono<Boolean> acquire(CallRunner<Connection> runner, Connection connection, Mode mode) {
        Sql sql = Sql.of(mode.waits() ? waiting(runner.options().lockTimeout().toMillis()) : trying());
        return runner.inCallerTransaction(
                connection, description, session -> session.row(sql).map(reply -> Boolean.valueOf(reply.text())));
    }

    /**
     * Returns SQL that waits up to {@code millis} for each lock, and selects {@code true}. A timeout is an SQL error.
     */
    String waiting(long millis) {
        return sql(WAIT.formatted(millis));
    }

    /** Returns SQL that takes all locks or none without waiting, and selects whether it has succeeded. */
    String trying() {
        return sql(TRY);
    }

    private String sql(String body) {
        return SQL.formatted(keys.stream().map(String::valueOf).collect(Collectors.joining(",")), body);
    }
}
