package io.reactivelock.generated.connections;

/** A pool and the options of its driver. Its {@code toString} names both. */
interface Setup<S extends Side> {
    Client<S> open(Tables tables, Wrapping wrapping);

    /** Tells whether the pool lends its connections without auto-commit. */
    default boolean isManual() {
        return false;
    }

    /** Tells whether the driver can replace its session between two statements. */
    default boolean mayChangeSession() {
        return false;
    }

    /** Tells whether the driver believes after each error that no transaction is open. */
    default boolean forgetsTransactionAtError() {
        return false;
    }
}
