package io.reactivelock.fencing.internal.fence;

import io.reactivelock.FencingToken;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The leases that one of the guard's own transactions checks. All maps are by resource, and any of them can be empty.
 *
 * @param description the description of the operation, for error messages
 * @param own the tokens of the call, whose fences stay locked during the work
 * @param enclosing the tokens of the exclusive leases around the call. The transaction enters them before the work, but
 *     locks none of their fences, because it would then wait for the holder's own writes
 * @param shared the tokens of permits and read locks, which pass before the commit unless their fence is higher
 * @param exact the resources of {@code own} whose fences must have their tokens. Another one can raise its fence
 * @param operation the operation that the transaction records, or null
 */
public record GuardedWrite(
        String description,
        SortedMap<String, FencingToken> own,
        SortedMap<String, FencingToken> enclosing,
        SortedMap<String, FencingToken> shared,
        Set<String> exact,
        @Nullable Operation operation) {

    /** An operation ID, which is unique within its resource, and the token that is stored with it. */
    public record Operation(String resource, FencingToken token, String id) {}

    /** Returns whether the transaction checks any lease without locking its fence. */
    public boolean hasOthers() {
        return !enclosing.isEmpty() || !shared.isEmpty();
    }

    /** Returns the enclosing and the shared tokens. */
    public SortedMap<String, FencingToken> others() {
        SortedMap<String, FencingToken> others = new TreeMap<>(enclosing);
        others.putAll(shared);
        return others;
    }

    GuardedWrite withExact(Set<String> resources) {
        return new GuardedWrite(description, own, enclosing, shared, resources, operation);
    }
}
