package io.reactivelock.internal;

import io.reactivelock.Lease;
import io.reactivelock.LockRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/** The re-entries into the leases of one client. They send nothing to the backend. Thread-safe. (A15) */
final class Reentries {
    private static final Logger LOG = Loggers.getLogger("io.reactivelock.LockClient");

    /** Limits the memory of an application that derives its groups from lock names. */
    private static final int MOST_WARNINGS = 1_000;

    /** A map instead of a field, so that a lease without re-entries pays nothing. An entry ends with its lease. */
    private final Map<NamedLease, Turns> turns = new ConcurrentHashMap<>();

    private final Set<String> warned = ConcurrentHashMap.newKeySet();

    /** Returns an acquire that re-enters, if its request allows that and its subscriber has a lease of this client. */
    Mono<Lease> around(MonoAcquire source) {
        if (!source.request.isReentrant()) {
            return source;
        }
        return Mono.deferContextual(context ->
                LeaseContext.named(context, source.request.name()).orElse(null) instanceof LeaseHandle outer
                                && outer.lease.lock.session == source.session
                        ? enter(source, outer)
                        : source);
    }

    private Mono<Lease> enter(MonoAcquire source, LeaseHandle outer) {
        NamedLease grant = outer.lease;
        LockRequest request = source.request;
        if (!grant.isValid()) {
            return afterEnd(source, outer, request.waitTime());
        }
        if (request.tokenAbove() >= grant.token().value()) {
            return Mono.error(
                    new IllegalStateException("lock '" + request.name() + "' cannot be re-entered with a token"
                            + " above " + request.tokenAbove() + ", because the outer lease has token "
                            + grant.token().value() + "; release that lease, and acquire the lock again"));
        }
        warnOfIgnored(request, grant.request);
        Turns own = turnsOf(grant);
        return new Mono<Lease>() {
            @Override
            public void subscribe(CoreSubscriber<? super Lease> actual) {
                actual.onSubscribe(new Turn(own, source, outer, actual));
            }
        }.onErrorResume(Turn.Released.class, released -> afterEnd(source, outer, released.waitLeft));
    }

    /** After a loss, a new grant would give the reads from before it a valid token. After a release, it is harmless. */
    private static Mono<Lease> afterEnd(MonoAcquire source, Lease outer, Duration waitTime) {
        Mono<Lease> anew = new MonoAcquire(source.session, source.request.waitTime(waitTime), source.singleTry)
                .contextWrite(context -> LeaseContext.without(context, source.request.name()));
        Mono<Void> noLoss = Mono.empty();
        for (Lease lease = outer; lease != null; lease = lease instanceof NestedLease nested ? nested.outer : null) {
            noLoss = noLoss.then(lease.failIfLost());
        }
        return noLoss.then(anew);
    }

    private Turns turnsOf(NamedLease grant) {
        Turns created = new Turns(grant);
        Turns known = turns.putIfAbsent(grant, created);
        if (known != null) {
            return known;
        }
        grant.lost().singleOptional().subscribe(loss -> {
            turns.remove(grant);
            created.end(loss.orElse(null));
        });
        return created;
    }

    private void warnOfIgnored(LockRequest inner, LockRequest outer) {
        List<String> ignored = new ArrayList<>();
        if (inner.maxHold().isPresent() && !inner.maxHold().equals(outer.maxHold())) {
            ignored.add("maxHold");
        }
        if (inner.holdAtLeast()
                        .orElse(Duration.ZERO)
                        .compareTo(outer.holdAtLeast().orElse(Duration.ZERO))
                > 0) {
            ignored.add("holdAtLeast");
        }
        if (inner.leaseTime().compareTo(outer.leaseTime()) > 0
                && !inner.leaseTime().equals(LockRequest.of(inner.name()).leaseTime())) {
            ignored.add("leaseTime");
        }
        if (!ignored.isEmpty() && warned.size() < MOST_WARNINGS && warned.add(inner.group() + ignored)) {
            LOG.warn(
                    "A request re-enters lock '{}', so its {} cannot apply: the terms of the outer request stay in force. Set"
                            + " them there. This warning appears once for the group '{}'",
                    inner.name(),
                    ignored,
                    inner.group());
        }
    }
}
