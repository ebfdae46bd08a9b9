package io.reactivelock.etcd;

import io.reactivelock.LockBackendException;
import io.reactivelock.shared.internal.StoreErrors;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import reactor.core.publisher.Mono;

/** Decides whether a holder has the lock, and assigns its fencing token. */
final class EtcdGrants {
    private final LockEntries entries;
    private final LeasePool leases;

    EtcdGrants(LockEntries entries, LeasePool leases) {
        this.entries = entries;
        this.leases = leases;
    }

    /** Tries again if the connection turns out to be dead. The holder identifies the repeat. (A2, A13) */
    Mono<AttemptResult> tryAcquire(AcquireCommand command) {
        return tryOnce(command).onErrorResume(EtcdErrors::lostConnection, lost -> afterEffect(tryOnce(command)));
    }

    /** Reports each failure as an unknown outcome, because the holder's entry may exist. (A12) */
    private static <T> Mono<T> afterEffect(Mono<T> call) {
        return call.onErrorMap(LockBackendException.class, LockBackendException::asUnknown);
    }

    private Mono<AttemptResult> tryOnce(AcquireCommand command) {
        return entries.enterFree(command.name(), command.holder(), command.leaseTime())
                .flatMap(state -> state.isHeldBy(command.holder())
                        ? granted(state, command)
                        : Mono.just(new AttemptResult.Busy(state.remaining())));
    }

    /**
     * Returns the grant for the holder of the first entry. Its lease must last for the whole requested lease time, and
     * its token must exceed {@code tokenAbove} and all earlier tokens. If necessary, the entry is updated first.
     */
    Mono<AttemptResult> granted(LockState state, AcquireCommand command) {
        LockEntry own = state.entries().get(0);
        long floor = Math.max(state.raised(), command.tokenAbove());
        boolean raise = own.raised() == 0 && floor >= own.created();
        if (raise && floor == Long.MAX_VALUE) {
            return afterEffect(entries.remove(command.name(), command.holder()))
                    .then(Mono.error(() -> StoreErrors.noTokens(command.name())));
        }
        if (raise || !own.lasts(command.leaseTime())) {
            return afterEffect(entries.change(state, own, command.leaseTime(), raise ? floor + 1 : own.raised()))
                    .flatMap(changed -> again(changed, command));
        }
        AttemptResult granted =
                new AttemptResult.Granted(own.token(), 1, state.entries().size() > 1, command.leaseTime());
        return state.justWritten()
                ? Mono.just(granted)
                : afterEffect(leases.renew(command.name(), own))
                        .flatMap(alive -> alive ? Mono.just(granted) : tryOnce(command));
    }

    private Mono<AttemptResult> again(LockState state, AcquireCommand command) {
        return state.isHeldBy(command.holder()) ? granted(state, command) : tryOnce(command);
    }
}
