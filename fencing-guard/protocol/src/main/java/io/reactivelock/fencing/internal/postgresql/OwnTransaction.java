package io.reactivelock.fencing.internal.postgresql;

import io.reactivelock.fencing.FencingGuardOptions;

/** The statements of a transaction without a fence. They need no schema. Thread-safe. */
final class OwnTransaction {
    /** The placeholder is the idle timeout, which applies unless the session has a shorter one. */
    private static final String OPEN = """
            BEGIN ISOLATION LEVEL READ COMMITTED;
            SELECT pg_catalog.set_config('fencing_guard.own', 'open', true),
                CASE WHEN pg_catalog.current_setting('idle_in_transaction_session_timeout') OPERATOR(pg_catalog.=) '0'
                OR pg_catalog.current_setting('idle_in_transaction_session_timeout')::pg_catalog.interval
                    OPERATOR(pg_catalog.>) '%1$d ms'::pg_catalog.interval
                THEN pg_catalog.set_config('idle_in_transaction_session_timeout', '%1$d', true) END""";

    /**
     * Fails if the transaction was aborted or replaced, because the marker setting ends with it. The SELECT yields a
     * row count, so that a driver can attribute the warnings after that count to the commit.
     */
    static final String COMMIT = """
            DO $own$ BEGIN
                IF pg_catalog.current_setting('fencing_guard.own', true) OPERATOR(pg_catalog.=) 'open' THEN
                    RETURN;
                END IF;
                RAISE EXCEPTION 'the work ended the original transaction' USING ERRCODE = 'FG007';
            END $own$;
            SELECT 1;
            COMMIT""";

    private OwnTransaction() {}

    /** Returns the statements that begin a transaction at READ COMMITTED, to be sent as one text. */
    static String begin(FencingGuardOptions options) {
        return OPEN.formatted(options.idleInTransactionTimeout().toMillis());
    }
}
