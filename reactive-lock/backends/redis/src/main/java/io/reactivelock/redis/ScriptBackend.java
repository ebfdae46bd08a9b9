package io.reactivelock.redis;

import io.reactivelock.Permits;
import io.reactivelock.redis.LockCommand.Template;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.Consistency;
import io.reactivelock.spi.LeaseTimes;
import io.reactivelock.spi.LockBackend;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** The common part of locks and permits: attempts. A subclass encodes them for its script. */
abstract class ScriptBackend implements LockBackend {
    private static final LeaseTimes LEASE_TIMES =
            new LeaseTimes(Duration.ofMillis(1), Duration.ofDays(365), Duration.ofMillis(1));

    final RedisOptions options;
    final CommandBatcher batcher;

    /** The pub/sub channel on which this client learns of hand-offs to its waiters. */
    final String channel;

    private final CopySweep sweep;

    /** Most attempts of a client ask for the same, so the last encoding is reused. */
    private volatile @Nullable EncodedAttempt last;

    private record EncodedAttempt(
            Duration leaseTime,
            long tokenAbove,
            int tokens,
            Permits permits,
            @Nullable Duration checkInterval,
            int stretch,
            RedisTopology topology,
            Template<AttemptResult> template) {
        boolean fits(AcquireCommand command, @Nullable Duration interval, int times, RedisTopology current) {
            return tokenAbove == command.tokenAbove()
                    && tokens == command.tokens()
                    && leaseTime.equals(command.leaseTime())
                    && permits.equals(command.permits())
                    && Objects.equals(checkInterval, interval)
                    && stretch == times
                    && topology == current;
        }
    }

    ScriptBackend(
            RedisConnections connections, RedisOptions options, ScriptKeys keys, RedisScript script, String channel) {
        this.options = options;
        this.batcher = connections.newBatcher(keys, script);
        this.channel = channel;
        this.sweep = new CopySweep(options.keyPrefix(), connections);
    }

    /**
     * Encodes an attempt as the header of the script describes it.
     *
     * @param checkInterval how often the first waiter checks the lock; null for an attempt that does not join the queue
     * @param stretch the factor by which a quiet waiter lengthens the interval; 1 outside {@link ClusterWaiters}
     * @param topology the topology as discovered so far
     */
    abstract Template<AttemptResult> encode(
            AcquireCommand command, @Nullable Duration checkInterval, int stretch, RedisTopology topology);

    /** Encodes the part of an attempt that makes it join the queue. Both scripts read the same. */
    final String queueTerms(AcquireCommand command, Duration checkInterval, int stretch, RedisTopology topology) {
        long claimTime = Math.min(ScriptFormat.millis(command.leaseTime()), ScriptFormat.millis(options.claimTime()));
        int oneServer = topology == RedisTopology.ONE_MASTER ? 1 : 0;
        int mode = stretch > 1 ? stretch : oneServer;
        return ScriptFormat.millis(checkInterval) + " " + claimTime + ' ' + mode + ' ' + channel;
    }

    @Override
    public final Mono<AttemptResult> tryAcquire(AcquireCommand command) {
        return attempt(command, null);
    }

    final Mono<AttemptResult> attempt(AcquireCommand command, @Nullable Duration checkInterval) {
        return attempt(command, checkInterval, 1);
    }

    final Mono<AttemptResult> attempt(AcquireCommand command, @Nullable Duration checkInterval, int stretch) {
        sweep.schedule();
        Mono<AttemptResult> attempt =
                LockCommand.of(batcher, templateOf(command, checkInterval, stretch), command.name(), command.holder());
        Replicas replicas = options.replicas();
        return replicas == null ? attempt : replicas.confirm(this, command, attempt);
    }

    private Template<AttemptResult> templateOf(AcquireCommand command, @Nullable Duration checkInterval, int stretch) {
        RedisTopology topology = batcher.keys.topology();
        EncodedAttempt encoded = last;
        if (encoded == null || !encoded.fits(command, checkInterval, stretch, topology)) {
            encoded = new EncodedAttempt(
                    command.leaseTime(),
                    command.tokenAbove(),
                    command.tokens(),
                    command.permits(),
                    checkInterval,
                    stretch,
                    topology,
                    encode(command, checkInterval, stretch, topology));
            last = encoded;
        }
        return encoded.template();
    }

    @Override
    public final Consistency consistency() {
        return Consistency.FAILOVER_CAN_GRANT_TWICE;
    }

    @Override
    public final LeaseTimes leaseTimes() {
        return LEASE_TIMES;
    }
}
