package io.reactivelock.fencing.internal.fence;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.internal.call.GuardTransaction;
import io.reactivelock.fencing.internal.call.MonitoredSession;
import io.reactivelock.fencing.internal.call.SessionState;
import io.reactivelock.fencing.internal.session.FenceCall;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * The database-specific implementation of the guard's methods, which {@code R2dbcFencingGuard} documents. A fence is
 * the row with a resource's highest token. {@code SqlGuard} calls this interface from any thread. Invalid arguments
 * throw at once, and nothing is sent before a subscription.
 */
public interface Fences {
    /** Replaces a token's zero holder, which would match a row after {@code fenceOff}. The bytes spell "nobody". */
    String PRESENTED_NOBODY = "000000000000000000006e6f626f6479";

    /** A call that waits for a fence, with its description for error messages. */
    record Call<T>(String description, Mono<T> result) {}

    /** Describes a call for several resources, given its description for the first of them. */
    static String describe(String ofFirst, int resources) {
        return resources == 1 ? ofFirst : ofFirst + " and " + (resources - 1) + " more";
    }

    /**
     * Returns the holder to send, in hexadecimal. It replaces the zero holder, which a token from another source can
     * have, so that the token never matches a fenced-off row. (O4)
     */
    static String holder(FencingToken token) {
        return token.holder().equals(FencingGuard.NOBODY)
                ? PRESENTED_NOBODY
                : token.holder().toString();
    }

    /** Throws unless this database can store the name of a resource or an operation. */
    void requireName(String what, String name);

    Mono<Void> createSchema();

    Mono<Void> verifySchema();

    /** Makes a table reject unchecked writes. {@code resource} is the SQL expression for a row's resource. */
    Mono<Void> enforce(String table, String resource);

    /** Undoes {@link #enforce}. */
    Mono<Void> lift(String table);

    /** Returns the SQL that deletes old fences. */
    CleanupSql cleanupSql();

    /**
     * The request that advances some fences by itself.
     *
     * @param send advances on a session without a transaction, and tells a listener of each committed advance
     */
    record Advancing(
            String description, BiFunction<MonitoredSession<?>, BiConsumer<String, FencingToken>, Mono<Void>> send) {}

    /**
     * Raises fences to their tokens, so that transactions with lower tokens can no longer commit. They can commit
     * separately, so a failure may leave the first ones advanced.
     */
    Advancing advance(SortedMap<String, FencingToken> tokens);

    /** Borrows a session in auto-commit mode for an {@link Advancing}. */
    Mono<Void> execute(String description, Function<MonitoredSession<?>, Mono<Void>> statements);

    /** Returns whether the advance in an opening request can leave its flush to the transaction's commit. */
    default boolean canShareFlush() {
        return false;
    }

    /** Repeats the advance of an unflushed token. It must fail if this database may have lost the first one. */
    default Mono<Void> repeatAdvance(MonitoredSession<?> session, String resource, FencingToken token) {
        return advance(new TreeMap<>(Map.of(resource, token))).send().apply(session, (name, advanced) -> {});
    }

    /**
     * If the error is a lock or statement timeout, starts to terminate an earlier holder's session that is stuck in the
     * middle of a request or a reply. Only a database whose own timeouts miss that state needs this.
     */
    default void endStuckHolder(String resource, FencingToken token, FencingGuardException error) {}

    /**
     * Makes a resource's fence reject all tokens up to a value. Emits true, or false if the resource has no fence, in
     * which case none is created.
     */
    Call<Boolean> fenceOff(String resource, long upTo);

    /** Emits the token and its holder as {@code token@holder}, or an empty string if the resource has no fence. */
    Mono<String> highestToken(String resource);

    /**
     * Returns a query for the values of {@link #highestToken}, in the order of the resources and separated by commas. It
     * waits for no write of their holders.
     */
    FenceCall highestTokensQuery(List<String> resources);

    /** Checks a token inside a caller's transaction. */
    Mono<Void> check(MonitoredSession<?> session, String resource, FencingToken token);

    Mono<Void> check(MonitoredSession<?> session, Map<String, FencingToken> tokens);

    /** Checks shared leases inside a caller's transaction, and keeps their fences from rising until it ends. */
    Mono<Void> checkShared(MonitoredSession<?> session, String description, SortedMap<String, FencingToken> tokens);

    /** Validates the arguments of a guarded transaction, and returns its description. */
    String describeWrite(SortedMap<String, FencingToken> tokens, @Nullable String operation);

    /**
     * Sends the opening request of a guarded transaction: commits the due advances, begins, and checks the exclusive
     * leases. Emits whether the work must run, which it must not if its operation is already stored.
     */
    Mono<Boolean> begin(GuardTransaction<?> transaction, GuardedWrite write, Due due);

    /** Checks the shared leases, and commits exactly the transaction of {@link #begin}. */
    Mono<?> commit(GuardTransaction<?> transaction, GuardedWrite write);

    /** Makes a plan of {@link Dialect#unfenced} check some leases before it commits a user's work. */
    GuardTransaction.Plan checking(GuardTransaction.Plan plan, SortedMap<String, FencingToken> tokens);

    /** Returns the statements for the transactions of an application under some leases. */
    TransactionFence transactionFence(
            MonitoredSession<?> session,
            String description,
            SortedMap<String, FencingToken> tokens,
            SessionState sessionState);

    /** Throws unless {@code update} can fence this statement. */
    void requireWrite(String sql);

    /** Combines a user's statement with the check of its token. */
    Update update(String resource, FencingToken token, String sql);
}
