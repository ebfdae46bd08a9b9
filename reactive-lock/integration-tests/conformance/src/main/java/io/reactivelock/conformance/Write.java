package io.reactivelock.conformance;

import io.reactivelock.LockRequest;
import io.reactivelock.shared.internal.Shares;
import java.time.Duration;
import java.util.List;

/**
 * A call that takes any number of locks, and runs steps.
 *
 * @param locks the names in the order in which a driver that nests its calls takes them
 * @param permits how many permits it takes instead of a lock, or 0. One is a read lock, and all are a write lock
 */
public record Write(Mode mode, List<String> locks, int permits, List<Step> steps) {
    static final int ALL_PERMITS = Shares.TOTAL;

    public static final String LEASE_TIME = "10m";
    public static final String WAIT_TIME = "2m";
    public static final String SHORT_LEASE_TIME = "3s";
    public static final String SHORT_WAIT_TIME = "100ms";

    /** The options of a call. An annotation's driver has a method for each, with the constants above. */
    public enum Mode {
        /** A fenced transaction. Only this mode and the next can have several locks. */
        FENCED,
        SHORT_WAIT,
        SHORT_LEASE,
        /** A fenced transaction, whose lock is held for at least its lease time. */
        MINIMUM_HOLD,
        /** A fenced lock without a transaction. Where the API has no fenced pool, it writes with {@code update}. */
        AUTO_COMMIT,
        /** A lock with fencing off. Each statement commits on its own. */
        UNFENCED,
        /** A transaction without a lock. */
        TRANSACTION,
        /** Neither a lock nor a transaction, like the start of a request handler. */
        PLAIN
    }

    static Write locked(Account account, Step... steps) {
        return of(Mode.FENCED, account, steps);
    }

    static Write of(Mode mode, Account account, Step... steps) {
        return of(mode, List.of(account), steps);
    }

    static Write of(Mode mode, List<Account> accounts, Step... steps) {
        return new Write(mode, accounts.stream().map(Account::name).toList(), 0, List.of(steps));
    }

    static Write unlocked(Mode mode, Step... steps) {
        return new Write(mode, List.of(), 0, List.of(steps));
    }

    /** Returns a call in the mode {@code FENCED} or {@code AUTO_COMMIT} that takes permits. */
    static Write withPermits(int permits, Mode mode, Account account, Step... steps) {
        return new Write(mode, List.of(account.name()), permits, List.of(steps));
    }

    /** Returns a call in the mode {@code AUTO_COMMIT} that takes one of a number of permits. */
    static Write oneOf(int limit, Account account, Step... steps) {
        return withPermits(Shares.oneOf(limit).count(), Mode.AUTO_COMMIT, account, steps);
    }

    public boolean isReader() {
        return permits == 1;
    }

    /** Returns how many holders a call with permits admits. */
    public int limit() {
        return ALL_PERMITS / permits;
    }

    /** Returns the requests for a programmatic API. Locks are reentrant, as those of the annotations are. */
    public List<LockRequest> requests() {
        return locks.stream().map(this::request).toList();
    }

    private LockRequest request(String name) {
        Duration leaseTime = Duration.ofMinutes(10);
        LockRequest request = LockRequest.of(name).leaseTime(leaseTime).waitTime(Duration.ofMinutes(2));
        return switch (mode) {
            case FENCED, AUTO_COMMIT, UNFENCED ->
                (permits > 0 ? request.permits(permits, ALL_PERMITS) : request).reentrant();
            case SHORT_WAIT -> request.reentrant().waitTime(Duration.ofMillis(100));
            case SHORT_LEASE -> request.reentrant().leaseTime(Duration.ofSeconds(3));
            case MINIMUM_HOLD -> request.reentrant().holdAtLeast(leaseTime);
            case TRANSACTION, PLAIN -> throw new IllegalStateException(mode + " takes no lock");
        };
    }
}
