package io.reactivelock.conformance;

import io.reactivelock.LockRequest;
import java.time.Duration;
import java.util.List;

/**
 * A call that takes no, one or two locks, and runs steps.
 *
 * @param locks the names in the order in which a driver that nests its calls takes them
 */
public record Write(Mode mode, List<String> locks, List<Step> steps) {
    public static final String LEASE_TIME = "10m";
    public static final String WAIT_TIME = "2m";
    public static final String SHORT_LEASE_TIME = "3s";
    public static final String SHORT_WAIT_TIME = "100ms";

    /** The options of a call. An annotation's driver has a method for each, with the constants above. */
    public enum Mode {
        /** A fenced transaction. Only this mode can have two locks. */
        FENCED,
        SHORT_WAIT,
        SHORT_LEASE,
        /** A fenced transaction, whose lock is held for at least its lease time. */
        MINIMUM_HOLD,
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
        return new Write(mode, List.of(account.name()), List.of(steps));
    }

    static Write unlocked(Mode mode, Step... steps) {
        return new Write(mode, List.of(), List.of(steps));
    }

    /** Returns the requests for a programmatic API. They are reentrant, as those of the annotations are. */
    public List<LockRequest> requests() {
        Duration leaseTime = mode == Mode.SHORT_LEASE ? Duration.ofSeconds(3) : Duration.ofMinutes(10);
        Duration waitTime = mode == Mode.SHORT_WAIT ? Duration.ofMillis(100) : Duration.ofMinutes(2);
        return locks.stream()
                .map(name -> LockRequest.of(name)
                        .leaseTime(leaseTime)
                        .waitTime(waitTime)
                        .reentrant())
                .map(request -> mode == Mode.MINIMUM_HOLD ? request.holdAtLeast(leaseTime) : request)
                .toList();
    }
}
