package io.reactivelock.redis;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.lettuce.core.RedisException;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.cluster.SlotHash;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import reactor.core.Exceptions;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Renews many leases with few calls of {@code renew.lua}. A failed call does not affect the others. */
final class RedisRenewals {
    private static final int RENEWALS_PER_CALL = 250;
    private static final Holder NO_HOLDER = new Holder(0, 0);

    private final RedisScript script;
    private final ScriptKeys keys;
    private final MasterCheck master;
    private final EvictionPolicy eviction;
    private final LazyConnection<?> source;
    private final RenewalNotices notices;

    RedisRenewals(RedisScript script, ScriptKeys keys, RedisConnections connections) {
        this.script = script;
        this.keys = keys;
        this.master = connections.renewalsMaster;
        this.eviction = connections.eviction;
        this.source = connections.renewals;
        this.notices = new RenewalNotices(source, connections.timer);
    }

    /** Sends all calls at once, so that a silent node delays only its own leases. */
    Flux<RenewalResult> renew(StatefulConnection<String, String> connection, List<Renewal> renewals) {
        RedisException refusal = master.refusal(connection);
        if (refusal != null) {
            return source.watch(connection, Mono.<RenewalResult>error(refusal)).flux();
        }
        ScriptKeys.Scope scope = keys.topology().scope();
        return send(connection, calls(renewals, scope), scope);
    }

    private Flux<RenewalResult> send(
            StatefulConnection<String, String> connection, List<List<Renewal>> calls, ScriptKeys.Scope scope) {
        return Flux.fromIterable(calls)
                .flatMapDelayError(call -> call(connection, call, scope), Integer.MAX_VALUE, RENEWALS_PER_CALL)
                .onErrorMap(Exceptions::isMultiple, RedisRenewals::first);
    }

    /** Splits the renewals into calls. If the server has shards, each call stays within one slot. */
    private List<List<Renewal>> calls(List<Renewal> renewals, ScriptKeys.Scope scope) {
        Collection<List<Renewal>> groups = scope == ScriptKeys.Scope.SLOT
                ? renewals.stream()
                        .collect(Collectors.groupingBy(renewal -> SlotHash.getSlot(keys.of(renewal.name()))))
                        .values()
                : List.of(renewals);
        return groups.stream()
                .flatMap(group -> group.stream().gather(Gatherers.windowFixed(RENEWALS_PER_CALL)))
                .toList();
    }

    private Flux<RenewalResult> call(
            StatefulConnection<String, String> connection, List<Renewal> call, ScriptKeys.Scope scope) {
        RedisScript chosen = eviction.protect(script);
        List<String> declared = keys.ofRenewals(call.stream().map(Renewal::name).toList(), scope, chosen.keepsCopies);
        List<byte[]> values = new ArrayList<>(2 * call.size());
        for (Renewal renewal : call) {
            values.add(bytes(renewal.holder()));
            values.add(Long.toString(ScriptFormat.millis(renewal.leaseTime())).getBytes(US_ASCII));
        }
        AtomicBoolean lostReply = new AtomicBoolean();
        Mono<String> sent = chosen.run(connection, declared, values, () -> lostReply.set(true))
                .map(reply -> UnsentMessages.forward(connection, reply));
        return source.watch(connection, sent.flatMap(master::confirm))
                .doOnNext(reply -> notices.collect(declared.get(0), reply))
                .flatMapMany(reply -> Flux.range(0, call.size()).map(i -> result(call.get(i), reply.charAt(i) == '1')))
                // While a slot moves, a node rejects keys that are on two nodes, but it redirects a single key.
                .onErrorResume(
                        e -> scope != ScriptKeys.Scope.MOVING_SLOT && RedisErrors.isSlotMoving(e),
                        e -> send(connection, call.stream().map(List::of).toList(), ScriptKeys.Scope.MOVING_SLOT))
                .onErrorResume(e -> keys.narrow(scope, e) == ScriptKeys.Scope.SLOT, e -> renew(connection, call))
                .onErrorMap(e -> RedisErrors.map(call.get(0).name(), source.server(), e))
                .onErrorMap(LockBackendException.class, e -> lostReply.get() ? RedisErrors.afterLostReply(e) : e);
    }

    static RenewalResult result(Renewal renewal, boolean held) {
        return held
                ? new RenewalResult.Renewed(renewal.holder(), renewal.leaseTime())
                : new RenewalResult.Lost(renewal.holder());
    }

    /** Renews a lease that does not exist. This changes nothing, and needs only a renewal's permissions. */
    Mono<Void> ping(StatefulConnection<String, String> connection) {
        return script.run(
                        connection,
                        keys.ofRenewals(List.of("ping"), ScriptKeys.Scope.MOVING_SLOT, false),
                        List.of(bytes(NO_HOLDER), bytes(NO_HOLDER)))
                .then();
    }

    private static byte[] bytes(Holder holder) {
        return ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(holder.high())
                .putLong(holder.low())
                .array();
    }

    /** Returns the error of the first failed call, with the other errors suppressed. */
    private static Throwable first(Throwable composite) {
        List<Throwable> errors = Exceptions.unwrapMultiple(composite);
        Throwable first = errors.get(0);
        errors.stream().skip(1).forEach(first::addSuppressed);
        return first;
    }
}
