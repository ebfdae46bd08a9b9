package io.reactivelock.sql.internal.drivers;

import io.reactivelock.shared.internal.reflection.ForeignType;
import io.reactivelock.shared.internal.reflection.HiddenPart;

/**
 * Lists the driver internals that this package uses, each with the warning that is logged once per class if a wrapper
 * or an unsupported driver version hides it. The warning says which protection or optimisation is lost. Callers run
 * their reflection inside {@link HiddenPart#reach}, on any thread.
 */
public final class DriverParts {
    private static final String ADVICE = "Remove a wrapper, or let it implement Wrapped (R2DBC) or pass unwrap on"
            + " (JDBC). Otherwise use a supported version of the driver, and on the module path open its packages to"
            + " io.reactivelock.sql.";

    static final HiddenPart SOCKET = part(
            "its socket",
            "a dead connection is found only at the limit of its call, and an abandoned statement can still arrive"
                    + " after a network outage, and keep a lock for one lease time");
    static final HiddenPart INTERRUPT =
            part("its cancel request", "an abandoned statement keeps its row locks until it ends by itself");
    static final HiddenPart SESSION_ID = part(
            "the id of its session",
            "the server cannot be asked about that session, and an abandoned statement can keep its row locks until it"
                    + " ends by itself");
    static final HiddenPart REQUEST_QUEUE =
            part("the request queue of r2dbc-mysql", "a statement may hang when two threads use one connection");
    static final HiddenPart FORCED_CLOSE =
            part("its forced close", "a connection to a silent server keeps its place in the pool until TCP gives up");
    static final HiddenPart TRANSACTION_REPLAY =
            part("its option transactionReplay", "you must keep that option off yourself, or a write can run twice");
    static final HiddenPart TRANSACTION_STATE = part(
            "the state of its transaction",
            "what the pool or an earlier borrower has left uncommitted can be rolled back without a warning");
    static final HiddenPart MULTI_QUERIES =
            part("its option allowMultiQueries", "the guard sends each batch whole, as if that option were on");
    static final HiddenPart RECONNECTS =
            part("whether it reconnects", "the guard assumes that it does, and needs more round trips");
    static final HiddenPart FINAL_CLOSE = part(
            "its final close", "a connection that this library has ended may reconnect, or stay in the driver's pool");

    private DriverParts() {}

    private static HiddenPart part(String part, String effect) {
        return new HiddenPart(part, effect, ADVICE);
    }

    /**
     * Declares a class of a driver or pool by its alternative names. The call of {@code setAccessible} is here because
     * applications on the module path open the driver's packages to this module.
     */
    public static ForeignType named(String... names) {
        return new ForeignType(member -> member.setAccessible(true), names);
    }
}
