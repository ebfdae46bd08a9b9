package io.reactivelock.operate;

import io.reactivelock.CheckReturnValue;
import io.reactivelock.Holder;
import io.reactivelock.LockRequest;
import java.util.List;
import java.util.Objects;

/**
 * A request to revoke one grant. It names the holder and the token that the operator has seen, so it can never hit a
 * later holder. Start with {@link #of}. Immutable and thread-safe.
 *
 * @param name the lock name
 * @param holder the holder of the grant
 * @param token the token of the grant
 * @param reason the reason, for the log and other operators
 * @param operator the operator's name
 * @param resources the resources to fence off
 * @param waits whether the lock stays taken until the lease would have ended
 */
@CheckReturnValue
public record Revocation(
        String name, Holder holder, long token, String reason, String operator, List<String> resources, boolean waits) {
    private static final int MAX_TEXT = 200;
    private static final int MAX_RESOURCES = 100;
    private static final int MAX_RESOURCE_LENGTH = 512;

    /**
     * Creates a request, with the limits that {@link #of}, {@link #by} and {@link #resources(List)} state.
     *
     * @param name the lock name
     * @param holder the holder of the grant
     * @param token the token of the grant
     * @param reason the reason
     * @param operator the operator's name
     * @param resources the resources to fence off
     * @param waits whether the lock stays taken until the lease would have ended
     */
    public Revocation {
        name = LockRequest.of(name).name();
        Objects.requireNonNull(holder, "holder");
        requireLine("reason", reason);
        requireLine("operator", operator);
        resources = List.copyOf(resources);
        requireResources(resources);
    }

    /**
     * Creates a request that fences off the resource with the lock's name.
     *
     * @param name the lock name
     * @param holder the holder, as {@link LockOperations#inspect} reported it
     * @param token the token, as {@code inspect} reported it
     * @param reason the reason, for the log and other operators: 1 to 200 characters, without control characters
     * @return the request
     */
    public static Revocation of(String name, Holder holder, long token, String reason) {
        return new Revocation(name, holder, token, reason, "an operator", List.of(name), true);
    }

    /**
     * Returns this request with the operator's name, for the log and other operators.
     *
     * @param operator 1 to 200 characters, without control characters
     * @return the new request
     */
    public Revocation by(String operator) {
        return new Revocation(name, holder, token, reason, operator, resources, waits);
    }

    /**
     * Returns this request with other resources, for a lock whose holders write with {@code forAnyResource()}. Name
     * only resources that no other lock protects, and include the lock name if it is a resource too.
     *
     * @param resources 1 to 100 resources, each of 1 to 512 characters
     * @return the new request
     */
    public Revocation resources(List<String> resources) {
        return new Revocation(name, holder, token, reason, operator, resources, waits);
    }

    /**
     * Returns a request that frees the lock at once, instead of when the lease would have ended. The old holder and its
     * successor can then work at the same time, until the old holder's next renewal. Use it only if the holder's
     * process has ended, or if it does nothing but writes that the raised fences reject.
     *
     * @return the new request
     */
    public Revocation withoutWaiting() {
        return new Revocation(name, holder, token, reason, operator, resources, false);
    }

    private static void requireResources(List<String> resources) {
        if (resources.isEmpty() || resources.size() > MAX_RESOURCES) {
            throw new IllegalArgumentException(
                    "a revocation must have 1 to " + MAX_RESOURCES + " resources, but had " + resources.size());
        }
        for (String resource : resources) {
            if (resource.isEmpty() || resource.length() > MAX_RESOURCE_LENGTH) {
                throw new IllegalArgumentException("a resource must have 1 to " + MAX_RESOURCE_LENGTH
                        + " characters, but had " + resource.length());
            }
        }
    }

    private static void requireLine(String what, String text) {
        if (text.length() > MAX_TEXT || text.isBlank()) {
            throw new IllegalArgumentException("the " + what + " must have 1 to " + MAX_TEXT
                    + " characters and not be blank, but had " + text.length());
        }
        if (text.chars().anyMatch(Character::isISOControl)) {
            throw new IllegalArgumentException("the " + what + " must have no control characters");
        }
    }
}
