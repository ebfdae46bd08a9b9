package io.reactivelock.redis;

import static io.reactivelock.redis.ScriptFormat.millis;

import io.reactivelock.Holder;
import io.reactivelock.Permits;
import io.reactivelock.redis.LockCommand.Template;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.spi.WaitQueue;
import io.reactivelock.spi.WaitSignal;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** The permits of one key prefix, on {@code permits.lua}. They share the connections of the locks. */
final class RedisPermits extends ScriptBackend implements WaitQueue {
    private static final RedisScript SCRIPT = RedisScript.load("permits.lua");
    private static final Template<Boolean> RELEASE = Template.of("-", ScriptFormat::isDone);
    private static final Template<Void> LEAVE = Template.of("!", (reply, from, to) -> null);

    private final CommandBatcher renewals;
    private final Mono<Void> ping;
    private final PermitLines lines;
    private final RedisDirectory directory;

    /** Null for a polling backend. */
    private final @Nullable RedisSignals signals;

    RedisPermits(RedisConnections connections, RedisOptions options, String channel, Mono<Void> ping, Scheduler timer) {
        super(connections, options, ScriptKeys.ofPermits(connections.discovered, options.keyPrefix()), SCRIPT, channel);
        this.renewals = new CommandBatcher(
                connections.renewals, connections.renewalsMaster, connections.eviction, batcher.keys, SCRIPT, timer);
        this.ping = ping;
        this.directory = RedisDirectory.ofPermits(connections, batcher.keys);
        LocalTurns turns = new LocalTurns();
        this.lines = new PermitLines(turns, timer);
        this.signals = connections.pubSub == null
                ? null
                : new RedisSignals(connections.pubSub, channel, turns, message -> false);
    }

    @Override
    Template<AttemptResult> encode(
            AcquireCommand command, @Nullable Duration checkInterval, int stretch, RedisTopology topology) {
        Permits permits = command.permits();
        String queue = checkInterval == null ? "" : ' ' + queueTerms(command, checkInterval, stretch, topology);
        String argument = permits.count() + " " + permits.limit() + ' ' + times(command.leaseTime()) + ' '
                + command.tokenAbove() + queue;
        return Template.attempt(argument, "", false, command.leaseTime());
    }

    private String times(Duration leaseTime) {
        return millis(leaseTime) + " " + millis(options.retention());
    }

    @Override
    public Mono<AttemptResult> enqueue(AcquireCommand command, Duration checkInterval) {
        Mono<AttemptResult> attempt = attempt(command, checkInterval);
        return lines.enqueue(command, Objects.requireNonNull(signals, "signals").expectIfQueued(attempt));
    }

    @Override
    public Flux<RenewalResult> renew(List<Renewal> due) {
        return Flux.fromIterable(due).flatMapDelayError(this::renew, Integer.MAX_VALUE, 1);
    }

    private Mono<RenewalResult> renew(Renewal renewal) {
        Template<RenewalResult> template = Template.of(
                '+' + times(renewal.leaseTime()),
                (reply, from, to) -> RedisRenewals.result(renewal, ScriptFormat.isDone(reply, from, to)));
        return LockCommand.of(renewals, template, renewal.name(), renewal.holder());
    }

    @Override
    public Mono<Boolean> release(String name, Holder holder) {
        return lines.release(name, holder, LockCommand.of(batcher, RELEASE, name, holder));
    }

    @Override
    public Mono<Void> leave(String name, Holder holder) {
        return lines.leave(name, holder, LockCommand.of(batcher, LEAVE, name, holder));
    }

    @Override
    public Flux<WaitSignal> signals() {
        return Objects.requireNonNull(signals, "signals").signals();
    }

    @Override
    public Optional<WaitQueue> waitQueue() {
        return signals == null ? Optional.empty() : Optional.of(this);
    }

    @Override
    public Optional<LockDirectory> directory() {
        return Optional.of(directory);
    }

    @Override
    public Mono<Void> ping() {
        return ping;
    }

    /** Does nothing, because the locks own the connections. */
    @Override
    public Mono<Void> close() {
        return Mono.empty();
    }
}
