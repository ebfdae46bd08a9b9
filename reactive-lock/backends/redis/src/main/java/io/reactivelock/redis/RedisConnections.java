package io.reactivelock.redis;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnection;
import io.netty.util.concurrent.EventExecutorGroup;
import io.netty.util.concurrent.FutureListener;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * The connections of a backend and its copies: for commands, for renewals and for pub/sub. Renewals have their own, so
 * that a slow script or subscriber cannot delay them. (B8)
 */
final class RedisConnections {
    private static final Logger LOG = Loggers.getLogger(RedisConnections.class);

    /** The topology that the user has configured. */
    final RedisTopology topology;

    /** The configured topology, until a CROSSSLOT reply reveals shards. */
    final AtomicReference<RedisTopology> discovered;

    final LazyConnection<? extends StatefulConnection<String, String>> commands;
    final LazyConnection<? extends StatefulConnection<String, String>> renewals;

    /** Null for a polling backend. */
    final @Nullable LazyConnection<? extends StatefulRedisPubSubConnection<String, String>> pubSub;

    final MasterCheck commandsMaster;
    final MasterCheck renewalsMaster;

    /** Tells the time, and runs the alarms of all backends on these connections. */
    final Scheduler timer;

    final EvictionPolicy eviction = new EvictionPolicy();

    private final Mono<Void> close;

    /**
     * Chains the connections, so that they always open in the same order. Netty assigns a client's event loops in turn,
     * so commands and renewals then get different ones.
     *
     * @param shutdown shuts down the clients that the backend has created
     */
    private RedisConnections(
            Scheduler timer,
            RedisTopology topology,
            LazyConnection<? extends StatefulConnection<String, String>> commands,
            LazyConnection<? extends StatefulConnection<String, String>> renewals,
            @Nullable LazyConnection<? extends StatefulRedisPubSubConnection<String, String>> pubSub,
            Mono<Void> shutdown) {
        this.timer = timer;
        this.topology = topology;
        this.discovered = new AtomicReference<>(topology);
        this.commandsMaster = MasterCheck.of(topology);
        this.renewalsMaster = MasterCheck.of(topology);
        this.commands = commands.whenOpened(this::commandsOpened);
        this.renewals = renewals.after(this.commands).whenOpened(renewalsMaster::watch);
        this.pubSub = pubSub == null ? null : pubSub.after(this.renewals);
        if (this.pubSub != null && topology == RedisTopology.ONE_MASTER) {
            LazyConnection.replaceTogether(List.of(this.commands, this.renewals, this.pubSub));
        }
        this.close = Mono.defer(this::closeConnections)
                .onErrorResume(e -> shutdown.then(Mono.error(e)))
                .then(shutdown)
                .cache();
    }

    /** Creates a second client for renewals, so that they share no event loop with commands. */
    static RedisConnections of(RedisURI uri) {
        RedisClient client = RedisClient.create(uri);
        RedisClient renewing = RedisClient.create(uri);
        String server = FailureText.address(uri);
        return new RedisConnections(
                Alarm.newTimer(),
                RedisTopology.ONE_MASTER,
                LazyConnection.owned(server, () -> client.connectAsync(StringCodec.UTF8, uri)),
                LazyConnection.owned(server, () -> renewing.connectAsync(StringCodec.UTF8, uri)),
                LazyConnection.owned(server, () -> client.connectPubSubAsync(StringCodec.UTF8, uri)),
                Mono.whenDelayError(shutdown(client), shutdown(renewing)));
    }

    static RedisConnections of(RedisClient client) {
        return of(client, Alarm.newTimer());
    }

    static RedisConnections of(RedisClient client, Scheduler timer) {
        return new RedisConnections(
                timer,
                RedisTopology.ONE_MASTER,
                onOwnThread(client, () -> client.connect(StringCodec.UTF8)),
                onOwnThread(client, () -> client.connect(StringCodec.UTF8)),
                onOwnThread(client, () -> client.connectPubSub(StringCodec.UTF8)),
                Mono.empty());
    }

    static RedisConnections of(RedisClusterClient client) {
        return new RedisConnections(
                Alarm.newTimer(),
                RedisTopology.CLUSTER,
                afterRefresh(client, () -> client.connectAsync(StringCodec.UTF8)),
                afterRefresh(client, () -> client.connectAsync(StringCodec.UTF8)),
                afterRefresh(client, () -> client.connectPubSubAsync(StringCodec.UTF8)),
                Mono.empty());
    }

    static RedisConnections given(
            RedisTopology topology,
            StatefulConnection<String, String> commands,
            StatefulConnection<String, String> renewals,
            StatefulRedisPubSubConnection<String, String> pubSub) {
        var givenCommands = LazyConnection.given(commands);
        var givenRenewals = LazyConnection.given(renewals);
        RedisSignals.requireCodec(Objects.requireNonNull(pubSub, "pubSub"));
        return new RedisConnections(
                Alarm.newTimer(), topology, givenCommands, givenRenewals, LazyConnection.given(pubSub), Mono.empty());
    }

    static RedisConnections polling(RedisTopology topology, StatefulConnection<String, String> connection) {
        return new RedisConnections(
                Alarm.newTimer(),
                topology,
                LazyConnection.given(connection),
                LazyConnection.given(connection),
                null,
                Mono.empty());
    }

    /**
     * A {@code RedisClient} connects to its default URI only with a blocking method. Each attempt gets a new thread,
     * because attempts that hang at a frozen server must not fill a shared pool.
     */
    private static <C extends StatefulConnection<String, String>> LazyConnection<C> onOwnThread(
            RedisClient client, Callable<C> connect) {
        Mono<C> attempt = Mono.fromCallable(() -> untilShutdown(client, connect))
                .subscribeOn(Schedulers.fromExecutor(RedisConnections::startThread));
        return LazyConnection.owned(RedisErrors.UNNAMED, attempt::toFuture);
    }

    /** A client that shuts down during an attempt has no thread left to end it, or to time it out. */
    @SuppressWarnings("FutureReturnValueIgnored") // the methods for listeners return the same future
    private static <C> C untilShutdown(RedisClient client, Callable<C> connect) throws Exception {
        EventExecutorGroup threads = client.getResources().eventExecutorGroup();
        if (threads.isShuttingDown()) {
            return connect.call(); // fails at once, with the client's own error
        }
        Thread waiting = Thread.currentThread();
        FutureListener<Object> interrupt = ended -> waiting.interrupt();
        threads.terminationFuture().addListener(interrupt);
        try {
            return connect.call();
        } finally {
            threads.terminationFuture().removeListener(interrupt);
        }
    }

    private static void startThread(Runnable connect) {
        Thread thread = new Thread(connect, "reactive-lock-redis-connect");
        thread.setDaemon(true);
        thread.start();
    }

    /** A Cluster client connects without blocking only if it knows the partitions. */
    private static <C extends StatefulConnection<String, String>> LazyConnection<C> afterRefresh(
            RedisClusterClient client, Supplier<CompletionStage<C>> connect) {
        return LazyConnection.owned(
                RedisErrors.UNNAMED, () -> client.refreshPartitionsAsync().thenCompose(refreshed -> connect.get()));
    }

    /** Without a quiet period, Netty leaks the channel of a reconnect that registers while its event loop ends. */
    private static Mono<Void> shutdown(RedisClient client) {
        return Mono.fromFuture(() -> client.shutdownAsync(1, 2_000, TimeUnit.MILLISECONDS));
    }

    /** Creates a batcher on the connection for commands. */
    CommandBatcher newBatcher(ScriptKeys keys, RedisScript script) {
        return new CommandBatcher(commands, commandsMaster, eviction, keys, script, timer);
    }

    private void commandsOpened(StatefulConnection<String, String> opened) {
        commandsMaster.watch(opened);
        eviction.watch(opened);
        renewals.get().subscribe(ready -> {}, e -> LOG.debug("The first renewal will connect again", e));
    }

    private Mono<Void> closeConnections() {
        timer.dispose();
        commandsMaster.stop();
        renewalsMaster.stop();
        eviction.stop();
        return Mono.whenDelayError(commands.close(), renewals.close(), pubSub == null ? Mono.empty() : pubSub.close());
    }

    /** Closes the backend's own connections once. Then shuts down its own clients, even if closing has failed. */
    Mono<Void> close() {
        return close;
    }
}
