package io.reactivelock.memory;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.Permits;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedWaiter;
import io.reactivelock.spi.WaitSignal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The state and transitions of one lock, or of the permits of one name, in the in-memory server. A lock is a single
 * permit with a limit of one. Guarded by the backend. Each transition takes the server's time and first removes expired
 * leases. Queries do not change the state.
 */
final class MemoryLock {
    /** The time that a waiter has to claim a hand-off. A dead waiter delays the queue by at most this time. */
    private static final long CLAIM_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A waiter loses its place after staying silent for this many check intervals. */
    private static final int MISSED_CHECKS = 3;

    /** The check interval grows by the first waiter's interval for each this many places in the queue. */
    private static final int PLACES = 8;

    /** The place from which the check interval stops growing, because the checks also detect dead clients. */
    private static final int FURTHEST = 32;

    private final Consumer<WaitSignal> signal;
    private final long epochMicros;
    private final Map<Holder, Waiter> queue = new LinkedHashMap<>();
    private final Map<Holder, Held> held = new LinkedHashMap<>();
    /** The number of permits, as set by the first request. */
    private int limit = 1;

    private long lastToken;
    private long lastAttempt;
    private @Nullable Holder lastReleased;

    /**
     * A queued request.
     *
     * @param client the waiter's client; null if unknown
     */
    private record Waiter(AcquireCommand command, @Nullable Object client, long since, long aliveUntil) {}

    /**
     * A granted lease.
     *
     * @param unclaimedBy the client that received the hand-off and has not claimed it yet; otherwise null
     */
    private record Held(
            AttemptResult.Granted grant,
            int permits,
            long since,
            long expiresAt,
            @Nullable Object unclaimedBy) {
        Held until(long end, Duration leaseTime) {
            return new Held(
                    new AttemptResult.Granted(grant.token(), grant.tokens(), grant.contended(), leaseTime),
                    permits,
                    since,
                    end,
                    null);
        }

        long lastToken() {
            return grant.token() + grant.tokens() - 1;
        }
    }

    MemoryLock(Consumer<WaitSignal> signal, long epochMicros) {
        this.epochMicros = epochMicros;
        this.signal = signal;
    }

    AttemptResult tryAcquire(AcquireCommand command, long now) {
        refresh(now);
        requireLimit(command);
        lastAttempt = now;
        Held known = held.get(command.holder());
        if (known != null) {
            return renew(command.holder(), known, command.leaseTime(), now);
        }
        return queue.isEmpty() && fits(command.permits())
                ? take(command, command.leaseTime(), now, null)
                : new AttemptResult.Busy(Duration.ofNanos(firstEnd(now) - now));
    }

    AttemptResult enqueue(AcquireCommand command, Duration checkInterval, @Nullable Object client, long now) {
        AttemptResult result = tryAcquire(command, now);
        if (!(result instanceof AttemptResult.Busy busy)) {
            return result;
        }
        if (queue.isEmpty()) {
            held.forEach((holder, its) -> {
                if (its.grant.tokens() > 1) {
                    signal.accept(new WaitSignal.Contended(holder));
                }
            });
        }
        int place = Math.min(place(command.holder()), FURTHEST);
        Duration checkAfter =
                checkInterval.plus(checkInterval.multipliedBy(place).dividedBy(PLACES));
        long aliveUntil = now + checkAfter.multipliedBy(MISSED_CHECKS).toNanos();
        Waiter known = queue.get(command.holder());
        queue.put(command.holder(), new Waiter(command, client, known == null ? now : known.since, aliveUntil));
        return new AttemptResult.Queued(busy.remaining(), checkAfter, Duration.ofNanos(now));
    }

    /** Returns whether the lock is held, or was asked for within the last hour. */
    boolean isInUse(long now) {
        return held.values().stream().anyMatch(its -> now - its.expiresAt < 0)
                || (lastToken > 0 && now - lastAttempt < TimeUnit.HOURS.toNanos(1));
    }

    void leave(Holder who, long now) {
        queue.remove(who);
        release(who, now);
    }

    boolean renew(Holder who, Duration leaseTime, long now) {
        refresh(now);
        Held known = held.get(who);
        if (known != null) {
            renew(who, known, leaseTime, now);
        }
        return known != null;
    }

    boolean release(Holder who, long now) {
        refresh(now);
        if (held.remove(who) != null) {
            lastReleased = who;
        }
        handOff(now);
        return who.equals(lastReleased);
    }

    /** Replaces the holder by its stand-in, which keeps the grant until the lease ends. */
    boolean revoke(ListedHold hold, long now) {
        refresh(now);
        Held known = held.get(hold.holder());
        if (known != null && known.lastToken() == hold.token()) {
            held.remove(hold.holder());
            held.put(hold.standIn(), known.until(known.expiresAt, known.grant.leaseTime()));
        }
        Held standIn = held.get(hold.standIn());
        return standIn != null && standIn.lastToken() == hold.token();
    }

    /** Returns the live holders and waiters, or empty if there are none. */
    Optional<ListedLock> listed(String name, long now) {
        List<ListedHold> holds = new ArrayList<>();
        held.forEach((holder, its) -> {
            if (now - its.expiresAt < 0) {
                Duration remaining = Duration.ofNanos(its.expiresAt - now);
                holds.add(new ListedHold(
                        holder, its.permits, its.lastToken(), remaining, Duration.ofNanos(now - its.since)));
            }
        });
        List<ListedWaiter> waiters = queue.values().stream()
                .filter(waiter -> now - waiter.aliveUntil < 0)
                .map(waiter -> new ListedWaiter(waiter.command.holder(), Duration.ofNanos(now - waiter.since)))
                .toList();
        List<ListedWaiter> first = waiters.subList(0, Math.min(waiters.size(), ListedLock.SHOWN_WAITERS));
        return holds.isEmpty() && waiters.isEmpty()
                ? Optional.empty()
                : Optional.of(new ListedLock(name, limit, holds, waiters.size(), first));
    }

    void expire(long now) {
        held.replaceAll((holder, its) -> its.until(now, its.grant.leaseTime()));
    }

    /** Ends all leases and returns their holders. */
    Set<Holder> end(long now) {
        refresh(now);
        Set<Holder> ended = Set.copyOf(held.keySet());
        expire(now);
        refresh(now);
        return ended;
    }

    long steal(String name, Holder thief, Duration leaseTime, long now) {
        held.clear();
        AcquireCommand all = new AcquireCommand(name, thief, leaseTime, 0, 1, new Permits(limit, limit));
        return take(all, leaseTime, now, null).token();
    }

    /** Returns the current holders, oldest first. */
    List<Holder> holders(long now) {
        return held.entrySet().stream()
                .filter(each -> now - each.getValue().expiresAt < 0)
                .map(Map.Entry::getKey)
                .toList();
    }

    Duration remaining(long now) {
        return Duration.ofNanos(Math.max(0, firstEnd(now) - now));
    }

    List<Holder> queue() {
        return new ArrayList<>(queue.keySet());
    }

    /** Returns the highest token granted so far. */
    long token() {
        return lastToken;
    }

    private void refresh(long now) {
        Set<Object> silent = new HashSet<>();
        held.values().removeIf(its -> {
            boolean ended = now - its.expiresAt >= 0;
            if (ended && its.unclaimedBy != null) {
                silent.add(its.unclaimedBy);
            }
            return ended;
        });
        queue.values().removeIf(waiter -> silent.contains(waiter.client) && passOver(waiter));
        handOff(now);
    }

    /**
     * Removes all waiters of a client that missed a hand-off, because each would delay the queue by one claim time. The
     * signal makes the waiter enqueue again if its client is still alive.
     */
    private boolean passOver(Waiter waiter) {
        signal.accept(new WaitSignal.Turn(waiter.command.holder()));
        return true;
    }

    private AttemptResult.Granted renew(Holder who, Held known, Duration leaseTime, long now) {
        Held renewed = known.until(now + leaseTime.toNanos(), leaseTime);
        held.put(who, renewed);
        return renewed.grant;
    }

    /** Rejects a different limit while the name has holders or waiters. */
    private void requireLimit(AcquireCommand command) {
        int asked = command.permits().limit();
        if (held.isEmpty() && queue.isEmpty()) {
            limit = asked;
        } else if (limit != asked) {
            throw new LockBackendException(
                    command.name(),
                    Kind.PERMANENT,
                    "the permit limit must be " + limit + " while there are holders or waiters, but was " + asked,
                    null);
        }
    }

    private boolean fits(Permits permits) {
        int taken = held.values().stream().mapToInt(Held::permits).sum();
        return taken + permits.count() <= limit;
    }

    private long firstEnd(long now) {
        return held.values().stream().mapToLong(Held::expiresAt).min().orElse(now);
    }

    /** Grants free permits to the first live waiters, for the claim time. Removes dead waiters ahead of them. */
    private void handOff(long now) {
        Iterator<Waiter> waiters = queue.values().iterator();
        while (waiters.hasNext()) {
            Waiter first = waiters.next();
            boolean alive = now - first.aliveUntil < 0;
            if (alive && !fits(first.command.permits())) {
                return;
            }
            waiters.remove();
            if (alive) {
                Duration claim = Duration.ofNanos(
                        Math.min(CLAIM_NANOS, first.command.leaseTime().toNanos()));
                take(first.command, claim, now, first.client);
                signal.accept(new WaitSignal.HandOff(first.command.holder()));
            }
        }
    }

    private AttemptResult.Granted take(
            AcquireCommand command, Duration leaseTime, long now, @Nullable Object unclaimedBy) {
        long highest = Math.max(lastToken, command.tokenAbove());
        if (highest > Long.MAX_VALUE - command.tokens()) {
            throw new LockBackendException(
                    command.name(), Kind.PERMANENT, "there is no fencing token above " + highest, null);
        }
        queue.remove(command.holder());
        AttemptResult.Granted grant = new AttemptResult.Granted(
                Math.max(highest + 1, epochMicros + TimeUnit.NANOSECONDS.toMicros(now)),
                command.tokens(),
                !queue.isEmpty(),
                leaseTime);
        lastToken = grant.token() + grant.tokens() - 1;
        held.put(
                command.holder(),
                new Held(grant, command.permits().count(), now, now + leaseTime.toNanos(), unclaimedBy));
        return grant;
    }

    /** Returns the number of waiters ahead of the holder. */
    private int place(Holder who) {
        int before = 0;
        for (Holder other : queue.keySet()) {
            if (other.equals(who)) {
                break;
            }
            before++;
        }
        return before;
    }
}
