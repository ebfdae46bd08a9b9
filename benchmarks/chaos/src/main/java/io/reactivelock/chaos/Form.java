package io.reactivelock.chaos;

import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/** A way in which an application locks and writes with one call. */
enum Form {
    REACTOR_LOCK_AND_WRITE("lockAndWrite, Reactor", 1, Client.PLAIN),
    VERTX_LOCK_AND_WRITE("lockAndWrite, Vert.x", 1, Client.PLAIN),
    MUTINY_LOCK_AND_WRITE("lockAndWrite, Mutiny", 1, Client.PLAIN),
    REACTOR_LOCK_ALL_AND_WRITE("lockAllAndWrite, Reactor", 2, Client.PLAIN),
    VERTX_LOCK_ALL_AND_WRITE("lockAllAndWrite, Vert.x", 2, Client.PLAIN),
    MUTINY_LOCK_ALL_AND_WRITE("lockAllAndWrite, Mutiny", 2, Client.PLAIN),
    LOCKED_R2DBC_TRANSACTION("@Locked @Transactional, R2DBC", 1, Client.SPRING),
    LOCKED_R2DBC_AUTO_COMMIT("@Locked, R2DBC", 1, Client.SPRING),
    LOCKED_JDBC_TRANSACTION("@Locked @Transactional, JDBC", 1, Client.SPRING),
    LOCKED_JDBC_AUTO_COMMIT("@Locked, JDBC", 1, Client.SPRING),
    LOCKED_IN_R2DBC_TRANSACTION("@Locked in a transaction, R2DBC", 1, Client.SPRING),
    LOCKED_IN_JDBC_TRANSACTION("@Locked in a transaction, JDBC", 1, Client.SPRING),
    LOCKED_JOB("@Locked job with attempts", 1, Client.SPRING),
    /** The control, which must lose an update when its lock is taken over. */
    LOCK_ALONE("withLock, no guard (control)", 1, Client.PLAIN);

    /** The two lock clients of a worker. */
    enum Client {
        PLAIN,
        SPRING
    }

    private final String label;
    private final int locks;
    private final Client client;

    Form(String label, int locks, Client client) {
        this.label = label;
        this.locks = locks;
        this.client = client;
    }

    static Form anyGuarded(RandomGenerator random) {
        return any(guarded(), random);
    }

    /**
     * Returns a form that can take this form's lock over. It has the other client, because a client would queue it
     * behind its own holder without asking the store.
     */
    Form anySuccessor(RandomGenerator random) {
        return any(guarded().filter(form -> form.client != client), random);
    }

    private static Stream<Form> guarded() {
        return Stream.of(values()).filter(form -> form.protection() == WriteProtection.GUARDED);
    }

    private static Form any(Stream<Form> forms, RandomGenerator random) {
        List<Form> all = forms.toList();
        return all.get(random.nextInt(all.size()));
    }

    WriteProtection protection() {
        return this == LOCK_ALONE ? WriteProtection.UNGUARDED : WriteProtection.GUARDED;
    }

    /** Returns the op of a write. Inside a caller's transaction, it tells the {@link Ledger} to expect the steps. */
    long op(long number) {
        return this == LOCKED_IN_R2DBC_TRANSACTION || this == LOCKED_IN_JDBC_TRANSACTION
                ? Table.transactionOp(number)
                : Table.singleOp(number);
    }

    String label() {
        return label;
    }

    /** Returns how many resources one call locks and writes. */
    int locks() {
        return locks;
    }

    Client client() {
        return client;
    }
}
