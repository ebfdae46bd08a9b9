package io.reactivelock.fencing.internal.postgresql;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.internal.fence.Fences;
import io.reactivelock.fencing.internal.session.FenceCall;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The advances of several resources, batched in the order of their names. Each statement commits by itself.
 *
 * <p>A statement advances up to 100 resources and waits for no holder's transaction. It stops at the first resource
 * that is in use or rejects its token. The next statement advances that resource alone, so it can wait or fail without
 * holding other fences. An error leaves the remaining resources unchanged.
 *
 * <p>A driver sends {@link #call}, passes the result to {@link #answered}, and continues with the returned value until
 * {@link #isDone}.
 *
 * <p>Immutable.
 */
final class BulkAdvance {
    /** Each advanced fence takes a slot of the server's lock table until the commit. */
    private static final int MOST = 100;

    private final Integer lockTimeoutMillis;
    private final List<Map.Entry<String, FencingToken>> left;
    private final boolean isAlone;

    private BulkAdvance(Integer lockTimeoutMillis, List<Map.Entry<String, FencingToken>> left, boolean isAlone) {
        this.lockTimeoutMillis = lockTimeoutMillis;
        this.left = left;
        this.isAlone = isAlone;
    }

    static BulkAdvance of(Map<String, FencingToken> tokens, Integer lockTimeoutMillis) {
        if (tokens.isEmpty()) {
            throw new IllegalArgumentException("tokens must not be empty");
        }
        List<Map.Entry<String, FencingToken>> sorted = List.copyOf(new TreeMap<>(Map.copyOf(tokens)).entrySet());
        sorted.forEach(entry -> FenceArguments.require(entry.getKey(), entry.getValue()));
        return new BulkAdvance(lockTimeoutMillis, sorted, sorted.size() == 1);
    }

    /** {@return whether all resources are advanced} */
    boolean isDone() {
        return left.isEmpty();
    }

    /**
     * {@return the next call, to send in auto-commit} Its result is one row with the number of advanced resources, a
     * bigint.
     */
    FenceCall call() {
        List<Map.Entry<String, FencingToken>> asked = asked();
        String first = asked.get(0).getKey();
        FencingToken token = asked.get(0).getValue();
        if (isAlone) {
            return new FenceCall(
                    "advance of resource '" + FencingGuardException.excerpt(first) + "' to token " + token.value(),
                    FenceSql.ADVANCE_ONE,
                    0,
                    List.of(first, token.value(), Fences.holder(token), lockTimeoutMillis));
        }
        PresentedTokens presented = new PresentedTokens(asked);
        return new FenceCall(
                "advance of " + presented, FenceSql.ADVANCE_SOME, 0, presented.parameters(lockTimeoutMillis));
    }

    /**
     * Returns the resources that the last call has advanced.
     *
     * @param advanced the result of the last call
     * @return the resources with their tokens
     */
    List<Map.Entry<String, FencingToken>> advanced(long advanced) {
        return left.subList(0, (int) advanced);
    }

    /**
     * Returns the advances that remain after the last call.
     *
     * @param advanced the result of the last call
     * @return the remaining advances
     */
    BulkAdvance answered(long advanced) {
        return new BulkAdvance(lockTimeoutMillis, left.subList((int) advanced, left.size()), advanced < asked().size());
    }

    private List<Map.Entry<String, FencingToken>> asked() {
        return left.subList(0, isAlone ? 1 : Math.min(MOST, left.size()));
    }
}
