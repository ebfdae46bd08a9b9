package io.reactivelock.fencing.internal;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.sql.internal.Lender;
import io.reactivelock.sql.internal.ReplyTimeouts;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.WeakHashMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * The leases whose tokens a guard has advanced in one database. An application's own writes under these leases must
 * pass the fence too. Thread-safe. (E23)
 *
 * @param <C> the driver's type of a connection
 */
public final class FencedLeases<C> {
    /** Weak, so that an entry ends with its lease, which holds the token. */
    private final Map<FencingToken, Fenced<C>> advanced = Collections.synchronizedMap(new WeakHashMap<>());

    private volatile boolean isUsed;
    private volatile @Nullable Predicate<String> namesEnforcedTable;

    /** One advanced token. */
    static final class Fenced<C> {
        final SqlGuard<C> guard;

        /** The last transaction of this process that has locked the fence before its work. */
        volatile @Nullable Holding holding;

        Fenced(SqlGuard<C> guard) {
            this.guard = guard;
        }
    }

    /**
     * A transaction that keeps a fence locked until its gate is quiet.
     *
     * @param scope an object that it shares with the transactions inside it, or null
     */
    record Holding(Gate gate, @Nullable Object scope) {}

    /** Starts the records, for an application whose connections check them. */
    public void use() {
        isUsed = true;
    }

    boolean isUsed() {
        return isUsed;
    }

    void forgetEnforcedTables() {
        namesEnforcedTable = null;
    }

    void advanced(SqlGuard<C> guard, String resource, FencingToken token) {
        if (isUsed && resource.equals(token.lock())) {
            advanced.putIfAbsent(token, new Fenced<>(guard));
        }
    }

    /** Records a guarded write, so that the holder's other transactions do not wait for its lock of the fence. */
    void hold(FencingToken token, Gate gate) {
        Fenced<C> fenced = isUsed ? advanced.get(token) : null;
        if (fenced != null) {
            fenced.holding = new Holding(gate, null);
        }
    }

    /** Returns the fenced leases of a Context in name order, or null if it has none. */
    public @Nullable Chain<C> in(ContextView context) {
        if (!isUsed || !context.hasKey(Lease.class) || Lender.isExempt(context)) {
            return null;
        }
        SortedMap<FencingToken, Fenced<C>> found = new TreeMap<>(Comparator.comparing(FencedLeases::name));
        context.forEach((key, value) -> {
            Fenced<C> fenced = value instanceof Lease lease ? advanced.get(lease.token()) : null;
            if (fenced != null) {
                found.put(((Lease) value).token(), fenced);
            }
        });
        return found.isEmpty() ? null : new Chain<>(this, found, Context.of(context));
    }

    /** Checks the leases of a Context in a transaction of the guard or a tool, except a resource that it has checked. */
    Mono<Void> checkBeforeCommit(C connection, ContextView context, @Nullable String checked) {
        Chain<C> chain = in(context);
        if (chain != null) {
            chain.leases.keySet().removeIf(token -> name(token).equals(checked));
        }
        return chain == null || chain.leases.isEmpty()
                ? Mono.empty()
                : chain.on(connection, null).checkOthers();
    }

    static String name(FencingToken token) {
        return Objects.requireNonNull(token.lock());
    }

    /**
     * Tells whether a statement names an enforced table, or calls a procedure that can write one. Asks the database
     * at first, and again after an enforced table has rejected a write.
     */
    Mono<Boolean> mayWriteEnforcedTable(String sql, Link<?> link, Sql enforcedTables) {
        Predicate<String> known = namesEnforcedTable;
        return known != null
                ? Mono.just(known.test(sql))
                : link.send(enforcedTables).map(reply -> {
                    Predicate<String> names = reply.rows().isEmpty() ? any -> false : naming(reply.texts());
                    namesEnforcedTable = names;
                    return names.test(sql);
                });
    }

    private static Predicate<String> naming(List<String> tables) {
        String words = tables.stream().distinct().map(Pattern::quote).collect(Collectors.joining("|"));
        return Pattern.compile("(?i)(?<!\\w)(?:" + words + ")(?!\\w)|^\\s*+(?:call|do)\\b")
                .asPredicate();
    }

    /** The fenced leases around one borrower of a connection. */
    public static final class Chain<C> {
        final FencedLeases<C> all;
        final SortedMap<FencingToken, Fenced<C>> leases;
        final Context context;

        private Chain(FencedLeases<C> all, SortedMap<FencingToken, Fenced<C>> leases, Context context) {
            this.all = all;
            this.leases = leases;
            this.context = context;
        }

        public SqlGuard<C> guard() {
            return leases.values().iterator().next().guard;
        }

        public ReplyTimeouts timeouts() {
            return guard().runner().timeouts();
        }

        FencingGuardOptions options() {
            return guard().runner().options();
        }

        /** Tells whether one of the leases was released or lost. */
        public boolean hasEnded() {
            return context.stream()
                    .anyMatch(entry -> entry.getValue() instanceof Lease lease
                            && lease.token().lock() != null
                            && leases.containsKey(lease.token())
                            && lease.remaining().isZero());
        }

        /** Returns the next transaction on a connection. */
        public ApplicationTransaction<C> on(C connection, @Nullable Object scope) {
            return new ApplicationTransaction<>(this, connection, scope);
        }
    }
}
