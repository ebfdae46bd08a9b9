package io.reactivelock.fencing.internal.fence;

import static io.reactivelock.fencing.FencingGuardException.excerpt;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.internal.call.GuardTransaction;
import io.reactivelock.fencing.internal.call.MonitoredSession;
import io.reactivelock.fencing.internal.call.SessionState;
import io.reactivelock.fencing.internal.session.Sql;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import reactor.core.publisher.Mono;

/**
 * The database-specific implementation of the guard's methods, which {@code R2dbcFencingGuard} documents. A fence is
 * the row with a resource's highest token. {@code SqlGuard} calls this interface from any thread, and nothing is sent
 * before a subscription. A method with a description, which names the call in error messages, relies on its caller for
 * valid names and tokens. The others throw at once for an invalid argument.
 */
public interface Fences {
    /** Replaces a token's zero holder, which would match a row after {@code fenceOff}. The bytes spell "nobody". */
    String PRESENTED_NOBODY = "000000000000000000006e6f626f6479";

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

    /** Throws unless this database can check the token for the resource. */
    default void require(String resource, FencingToken token) {
        Objects.requireNonNull(token, "token");
        requireName("resource", resource);
        token.requireFor(resource);
        FenceLimits.requireToken("token", token.value());
    }

    /** Validates the tokens of a call, and returns its description. The action is a phrase such as "check of". */
    default String describe(String action, SortedMap<String, FencingToken> tokens) {
        return describe(action, "with", tokens);
    }

    /** Names only the first resource, because 10,000 names can take megabytes. */
    default String describe(String action, String preposition, SortedMap<String, FencingToken> tokens) {
        tokens.forEach(this::require);
        long token = tokens.firstEntry().getValue().value();
        String first = action + " resource '" + excerpt(tokens.firstKey()) + "' " + preposition + " token " + token;
        return tokens.size() == 1 ? first : first + " and " + (tokens.size() - 1) + " more";
    }

    Mono<Void> createSchema();

    Mono<Void> verifySchema();

    /** Makes a table reject unchecked writes. {@code resource} is the SQL expression for a row's resource. */
    Mono<Void> enforce(String table, String resource);

    /** Undoes {@link #enforce}. */
    Mono<Void> lift(String table);

    /** Returns the SQL that deletes old fences. */
    CleanupSql cleanupSql();

    /** Returns the statements for operation ids. */
    Operations operations();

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
    Mono<Boolean> fenceOff(String description, String resource, long upTo);

    /** Emits the token and its holder as {@code token@holder}, or an empty string if the resource has no fence. */
    Mono<String> highestToken(String description, String resource);

    /**
     * Returns a query for the values of {@link #highestToken}, in the order of the resources and separated by commas. It
     * waits for no write of their holders.
     */
    Sql highestTokensQuery(List<String> resources);

    /** Checks tokens inside a caller's transaction, and locks their fences until it ends. */
    Mono<Void> check(MonitoredSession<?> session, String description, SortedMap<String, FencingToken> tokens);

    /** Checks shared leases inside a caller's transaction, and keeps their fences from rising until it ends. */
    Mono<Void> checkShared(MonitoredSession<?> session, String description, SortedMap<String, FencingToken> tokens);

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
    Update update(String description, String resource, FencingToken token, String sql);
}
