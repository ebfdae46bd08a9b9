package io.reactivelock.internal;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss;
import io.reactivelock.shared.internal.tokens.KnownTurns;
import java.time.Duration;
import reactor.core.publisher.Mono;

/**
 * The lease of a nested lock call. It shares the outer lease's token and lifetime, until its {@link Turn} ends. Changes
 * to the lease time or hold time apply to the outer lease, and outlast the turn.
 */
final class NestedLease extends LeaseHandle {
    /** Keeps the outer lease reachable, and so renewed. (C9) */
    final Lease outer;

    final Turn turn;

    /** Equals the outer token, but its identity lets a guard find the turn in {@link KnownTurns}. */
    private final FencingToken token;

    NestedLease(Lease outer, Turn turn) {
        super(turn.scheduler.grant);
        this.outer = outer;
        this.turn = turn;
        this.token = KnownTurns.newToken(turn.writes);
    }

    @Override
    public FencingToken token() {
        return token;
    }

    @Override
    public boolean isReentry() {
        return true;
    }

    @Override
    public Duration remaining() {
        return turn.hasEnded() ? Duration.ZERO : lease.remaining();
    }

    @Override
    public boolean isValid() {
        return !turn.hasEnded() && lease.isValid();
    }

    @Override
    public Mono<LeaseLoss> lost() {
        return turn.lost;
    }

    @Override
    public Mono<Boolean> renewFor(Duration leaseTime) {
        return whileRunning(lease.renewFor(leaseTime));
    }

    @Override
    public Mono<Boolean> holdAtLeastFor(Duration time) {
        return whileRunning(lease.holdAtLeastFor(time));
    }

    @Override
    public boolean holdAtMostFor(Duration time) {
        return !turn.hasEnded() && lease.holdAtMostFor(time);
    }

    private Mono<Boolean> whileRunning(Mono<Boolean> change) {
        return Mono.defer(() -> turn.hasEnded() ? Mono.just(false) : change);
    }

    /**
     * Ends only the turn. If the outer lease is no longer valid, the scheduler ends the turn as lost instead. Emits
     * false if the turn was lost, and otherwise true.
     */
    @Override
    public Mono<Boolean> release() {
        return Mono.defer(() -> {
            if (lease.isValid()) {
                turn.scheduler.leave(turn);
            }
            return turn.lost.hasElement().map(isLost -> !isLost);
        });
    }

    @Override
    public String toString() {
        return "nested lease in " + lease;
    }
}
