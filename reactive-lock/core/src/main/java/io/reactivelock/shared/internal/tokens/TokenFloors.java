package io.reactivelock.shared.internal.tokens;

import io.reactivelock.FencingToken;
import io.reactivelock.LockRequest;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The fences that are ahead of one client's store, as after a raise or a lost token counter. A guard reports each
 * refused advance, and the client's later acquires ask for tokens above that fence. This serves every caller whose work
 * has begun, and so must not be repeated. A floor only raises tokens, so it never decides safety. Thread-safe. (D4)
 *
 * <pre>
 * event                                          effect
 * an advance is refused                          its lock gets a floor
 * the same, for a caller that may not come back  all locks get the floor, unless it is huge
 * a second lock is refused by the same fence     all locks get the floor, because only a raise does that
 * a grant is just above a floor                  the floor follows it, because a store can forget an idle lock
 * a grant is far above its lock's floor          that floor ends
 * a grant is far above the floor of all locks    that floor ends, if the store's clock has had the time to pass it
 * </pre>
 */
public final class TokenFloors {
    /** A guard knows only a token, whose holder names its client. Only a refusal looks here. */
    private static final Set<TokenFloors> OF_CLIENTS =
            Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    /** The limit of a raise. A store that followed a higher fence would soon have no tokens left. */
    private static final long HIGHEST = 4_600_000_000_000_000_000L;

    /** A single fence above this value is probably a mistake, which must not spread to other locks. */
    private static final long HUGE = 1L << 52;

    /** Eighteen minutes for a store whose tokens follow a clock in microseconds. */
    private static final long FAR = 1L << 30;

    /** In a store that counts, ordinary successors give many locks the same fence, just above the refused token. */
    private static final long NEAR = 1_000;

    /** Limits the memory of an application whose lock names contain ids. */
    private static final int MOST_LOCKS = 1_000;

    private final long client;
    private final LongSupplier nanos;
    private final Map<String, Floor> ofLocks = new ConcurrentHashMap<>();
    private volatile @Nullable Floor ofAll;

    /**
     * The moment at which a store's clock can have passed the floor of all locks. A high token alone does not show
     * that: in a quorum, each grant of a busy lock skips thousands of tokens.
     */
    private volatile long passedAtMicros = Long.MIN_VALUE;

    private record Floor(long fence, AtomicLong lastToken) {
        Floor(long fence) {
            this(fence, new AtomicLong(fence));
        }

        /** Returns false if the token is far above the fence. */
        boolean follow(long token) {
            if (token - fence > FAR) {
                return false;
            }
            lastToken.accumulateAndGet(token, Math::max);
            return true;
        }
    }

    private TokenFloors(long client, LongSupplier nanos) {
        this.client = client;
        this.nanos = nanos;
    }

    /** Creates the floors of the client with this id and this monotonic clock. */
    public static TokenFloors of(long client, LongSupplier nanos) {
        TokenFloors floors = new TokenFloors(client, nanos);
        OF_CLIENTS.add(floors);
        return floors;
    }

    /** Reports a refused advance to the client of the token, if it is in this process. */
    public static void refused(FencingToken token, long fence) {
        report(token, fence, token.lock() == null);
    }

    /** Reports a refused advance of a caller whose next call may have other lock names, and would fail as well. */
    public static void refusedAmongOthers(FencingToken token, long fence) {
        report(token, fence, true);
    }

    /** Reports the refused resource of an advance, which may have had several. */
    public static void refused(Map<String, FencingToken> presented, String resource, long fence) {
        FencingToken token = presented.get(resource);
        if (token != null) {
            report(token, fence, presented.size() > 1 || token.lock() == null);
        }
    }

    private static void report(FencingToken token, long fence, boolean concernsOthers) {
        if (fence <= token.value() || fence > HIGHEST) {
            return;
        }
        List<TokenFloors> clients;
        synchronized (OF_CLIENTS) {
            clients = OF_CLIENTS.stream()
                    .filter(floors -> floors.client == token.holder().client())
                    .toList();
        }
        clients.forEach(floors -> floors.learn(token, fence, concernsOthers));
    }

    private synchronized void learn(FencingToken token, long fence, boolean concernsOthers) {
        String lock = token.lock();
        boolean isRaise = fence - token.value() > NEAR
                && ofLocks.entrySet().stream()
                        .anyMatch(other -> other.getValue().fence == fence
                                && !other.getKey().equals(lock));
        if ((isRaise || (concernsOthers && fence <= HUGE)) && fence > above(ofAll)) {
            passedAtMicros = Math.max(passedAtMicros, micros() + (fence - token.value()));
            ofAll = new Floor(fence);
        }
        if (lock != null && fence > above(ofLocks.get(lock))) {
            if (ofLocks.size() >= MOST_LOCKS) {
                ofLocks.clear();
            }
            ofLocks.put(lock, new Floor(fence));
        }
    }

    /** Returns a request for a token above the floors of its lock.  */
    public LockRequest lift(LockRequest request) {
        long floor = Math.max(above(ofAll), above(ofLocks.get(request.name())));
        return floor > request.tokenAbove() ? request.tokenAbove(floor) : request;
    }

    private static long above(@Nullable Floor floor) {
        return floor == null ? 0 : floor.lastToken.get();
    }

    /** Notes a token that the store has granted. */
    public void granted(String lock, long token) {
        Floor own = ofLocks.get(lock);
        if (own != null && !own.follow(token)) {
            ofLocks.remove(lock, own);
        }
        Floor common = ofAll;
        // A token that is lifted above the fence of its own lock says nothing about the store's clock.
        if (common != null
                && (own == null || own.fence <= common.fence)
                && !common.follow(token)
                && micros() >= passedAtMicros) {
            forget(common);
        }
    }

    private long micros() {
        return TimeUnit.NANOSECONDS.toMicros(nanos.getAsLong());
    }

    @SuppressWarnings("ReferenceEquality") // a later refusal may have replaced the floor
    private synchronized void forget(Floor passed) {
        if (ofAll == passed) {
            ofAll = null;
        }
    }
}
