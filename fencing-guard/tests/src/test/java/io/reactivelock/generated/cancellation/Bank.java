package io.reactivelock.generated.cancellation;

import io.reactivelock.LockRequest;
import io.reactivelock.generated.Patience;
import java.util.Map;
import reactor.core.publisher.Mono;

/** An application with a small pool. Each of its transfers is a transaction that inserts two rows. */
interface Bank extends AutoCloseable {
    LockRequest ACCOUNT = LockRequest.of("account").leaseTime(Patience.LEASE).waitTime(Patience.LEASE);

    /** A write that changes no transfer. */
    String UPDATE = "UPDATE booking SET transfer = transfer";

    static String insert(int transfer) {
        return "INSERT INTO booking VALUES (" + transfer + ")";
    }

    static String insertBoth(int transfer) {
        return insert(transfer) + ", (" + transfer + ")";
    }

    /** Runs a fenced transfer under the lock {@link #ACCOUNT}. */
    Mono<Void> lockedTransfer(int id);

    /** Runs a transfer that does not use the library, with a pause between its two statements. */
    Mono<Void> plainTransfer(int id, Mono<Void> pause);

    /** Inserts both rows of a transfer with one statement in auto-commit mode, without a lock. */
    Mono<Void> autoCommitTransfer(int id);

    /**
     * Returns further transactions to cancel, such as read-only ones and those without a lock, by name.
     */
    default Map<String, Mono<Void>> otherTransactions() {
        return Map.of();
    }

    /** Completes when a locked transfer that continues after its cancellation needs no additional connection. */
    default Mono<Void> whenIdle() {
        return Mono.empty();
    }

    default int poolSize() {
        return 1;
    }

    /** Tells whether the framework fails to close some connections, so that only the guard's timer returns them. */
    default boolean abandonsConnections() {
        return false;
    }

    @Override
    void close();
}
