package io.reactivelock.fencing.internal.call;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import java.util.Collection;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * Prevents a self-deadlock. A write locks its resource's fence, so a nested call for the same resource would wait for
 * it on another connection, while the write waits for that call. {@code SqlGuard} and {@code TransactionLock} put this
 * immutable key into the Reactor Context of the user's work, and reject calls that find it there while it runs.
 *
 * @param database the source of connections, which identifies the database and so the fences
 * @param resource the resource that is being written, or "lock " and the key of a {@code TransactionLock}
 */
public record NestedWriteCheck(Object database, String resource) {

    /** Marks the Context of a work with the key of each resource. A mark counts only while the work is running. */
    public static <T> Publisher<T> mark(
            Object database, Collection<String> resources, Publisher<? extends T> work, BooleanSupplier isRunning) {
        return Flux.<T>from(work).contextWrite(context -> {
            Context marked = context;
            for (String resource : resources) {
                marked = marked.put(new NestedWriteCheck(database, resource), isRunning);
            }
            return marked;
        });
    }

    /** Returns whether a Context belongs to marked work that is still running. Detached work can outlive its write. */
    public boolean isInsideOpenWrite(ContextView context) {
        return context.getOrDefault(this, null) instanceof BooleanSupplier isRunning && isRunning.getAsBoolean();
    }

    /** Rejects the call inside the marked work. Once that has ended, its transaction no longer waits for the call. */
    public <T> Mono<T> rejectInside(String description, Mono<T> call) {
        return rejectInside(database, List.of(resource), description, call);
    }

    /** Rejects the call inside work that is marked with any of the resources. */
    public static <T> Mono<T> rejectInside(
            Object database, Collection<String> resources, String description, Mono<T> call) {
        return Mono.deferContextual(context -> {
            for (String resource : resources) {
                if (new NestedWriteCheck(database, resource).isInsideOpenWrite(context)) {
                    return Mono.error(nested(description));
                }
            }
            return call;
        });
    }

    private static FencingGuardException nested(String description) {
        return new FencingGuardException(
                Kind.PERMANENT,
                description
                        + ": would wait for itself inside a write to the same resource; use that write's connection",
                null);
    }
}
