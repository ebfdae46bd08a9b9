package io.reactivelock.fencing.internal;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.postgresql.RowFence;
import java.util.Map;
import java.util.SortedMap;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** The guard's calls in one kind of database. {@code R2dbcFencingGuard} describes them. Invalid arguments throw. */
public interface Fences {
    /** A call that waits for a fence, with its description for error messages. */
    record Call<T>(String description, Mono<T> result) {}

    Mono<Void> createSchema();

    Mono<Void> verifySchema();

    Mono<Void> enforce(String table, String resource);

    Mono<Void> lift(String table);

    Mono<Void> fenceRows(RowFence rows);

    Call<Void> advance(String resource, FencingToken token);

    /**
     * Advances several fences.
     *
     * @param progress returns a listener for each committed advance of one attempt
     */
    Call<Void> advance(Map<String, FencingToken> tokens, Supplier<BiConsumer<String, FencingToken>> progress);

    Mono<Void> advance(RowFence rows, String key, FencingToken token);

    /**
     * Starts to end an earlier holder's session that has stopped in the middle of a request or a reply, if the error is a
     * lock timeout. Only a database whose own limits miss that state needs this.
     */
    default void endStuckHolder(String resource, FencingToken token, FencingGuardException error) {}

    Call<Boolean> fenceOff(String resource, long upTo);

    /** Emits the token and its holder as {@code token@holder}, or an empty text. */
    Mono<String> highestToken(String resource);

    Mono<Void> check(MonitoredSession<?> session, String resource, FencingToken token);

    Mono<Void> check(MonitoredSession<?> session, Map<String, FencingToken> tokens);

    /** Returns the form of a guarded transaction, which records the operation unless it is null. */
    GuardTransaction.Plan write(String resource, FencingToken token, @Nullable String operation);

    /**
     * Extends a write by the other leases of its chain, whose tokens are advanced. The transaction enters their
     * resources, and locks none of their fences, because it would then wait for the holder's own writes. (E23)
     */
    GuardTransaction.Plan entering(
            GuardTransaction.Plan write, String resource, FencingToken token, SortedMap<String, FencingToken> others);

    /** Returns the forms of guarded transactions that also advance the fence, or null if a separate advance is due. */
    @Nullable
    BiFunction<String, FencingToken, GuardTransaction.Plan> advancingWrites();

    /** Returns the statements for the transactions of an application under some leases. */
    TransactionFence transactionFence(
            MonitoredSession<?> session,
            String description,
            SortedMap<String, FencingToken> tokens,
            SessionState sessionState);

    void requireWrite(String sql);

    Update update(String resource, FencingToken token, String sql);

    Update update(RowFence rows, String key, FencingToken token, String sql);
}
