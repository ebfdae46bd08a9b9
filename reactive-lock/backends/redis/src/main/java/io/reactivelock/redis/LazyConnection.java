package io.reactivelock.redis;

import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisConnectionException;
import io.lettuce.core.RedisConnectionStateListener;
import io.lettuce.core.RedisException;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.protocol.CommandType;
import io.reactivelock.shared.internal.Futures;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * A connection that opens on first use. All callers share one attempt, which goes on if a caller cancels. After a
 * failure, the next caller starts a new attempt.
 *
 * <p>After {@link #replaceTogether}, a connection gets a successor when its {@link ReplyWatchdog} asks for one.
 * The old connection serves until the successor has reached a master. These attempts may overlap, because an attempt
 * hangs for as long as the host name leads to a frozen server. (G10)
 *
 * <p>Lettuce reconnects with a growing back-off, so such a connection can be down long after its server is back. A
 * caller that finds it down therefore waits for one attempt to open a successor. (A13)
 */
final class LazyConnection<C extends StatefulConnection<String, String>> {
    private static final Logger LOG = Loggers.getLogger(LazyConnection.class);

    /** Limits the wait of a caller that finds the connection down. The attempt itself goes on. */
    private static final Duration LONGEST_RECONNECT = Duration.ofSeconds(3);

    /** Precedes each of these attempts but the first, so that the commands of an outage share few attempts. */
    private static final Duration RECONNECT_PAUSE = Duration.ofMillis(100);

    private final Supplier<? extends CompletionStage<? extends C>> open;
    private final Consumer<? super C> prepare;
    private final boolean owned;
    private final String server;
    private final CompletableFuture<C> closed = CompletableFuture.failedFuture(new RedisException(RedisErrors.CLOSED));
    private final AtomicReference<@Nullable CompletableFuture<C>> current = new AtomicReference<>();
    private volatile List<LazyConnection<?>> group = List.of();
    private volatile Duration blockingTime = Duration.ZERO;
    private volatile @Nullable Watched watched;

    private LazyConnection(
            Supplier<? extends CompletionStage<? extends C>> open,
            Consumer<? super C> prepare,
            boolean owned,
            String server) {
        this.open = open;
        this.prepare = prepare;
        this.owned = owned;
        this.server = server;
    }

    /** Returns a copy that runs the action on each connection that it opens, before any caller gets it. */
    LazyConnection<C> whenOpened(Consumer<? super C> action) {
        return new LazyConnection<>(open, action, owned, server);
    }

    /** Returns a copy that opens only after the other connection has opened, or has failed to. */
    LazyConnection<C> after(LazyConnection<?> other) {
        return new LazyConnection<>(
                () -> other.future()
                        .handle((opened, error) -> true)
                        .thenCompose(ended -> open.get().<C>thenApply(connection -> connection)),
                prepare,
                owned,
                server);
    }

    /**
     * Creates a connection that the backend opens and closes.
     *
     * @param server as {@link #server()} returns it
     */
    static <C extends StatefulConnection<String, String>> LazyConnection<C> owned(
            String server, Supplier<? extends CompletionStage<? extends C>> open) {
        return new LazyConnection<>(open, opened -> {}, true, server);
    }

    /** Wraps the user's connection, which the backend never closes or replaces. */
    static <C extends StatefulConnection<String, String>> LazyConnection<C> given(C connection) {
        Objects.requireNonNull(connection, "connection");
        return new LazyConnection<>(
                () -> CompletableFuture.completedFuture(connection), opened -> {}, false, RedisErrors.UNNAMED);
    }

    /** Makes the owned connections replaceable: if one leaves the server, all follow. Call it before they open. */
    static void replaceTogether(List<LazyConnection<?>> group) {
        group.stream().filter(member -> member.owned).forEach(member -> member.group = group);
    }

    /** Tolerates a longer silence, for a command that blocks the connection. */
    synchronized void allowBlocking(Duration time) {
        if (time.compareTo(blockingTime) > 0) {
            blockingTime = time;
        }
    }

    /** Reports a call to the watchdog. The reply of a connection that was replaced meanwhile does not count. */
    <T> Mono<T> watch(StatefulConnection<String, String> used, Mono<T> call) {
        return call.doFirst(this::expectReply)
                .doOnSuccess(reply -> {
                    if (isReplaced(used)) {
                        throw RedisErrors.replaced();
                    }
                    ended(used, null);
                })
                .onErrorMap(error -> explain(used, error))
                .doOnError(error -> {
                    ended(used, error);
                    failed(error);
                });
    }

    /** Starts the watchdog, which then needs a reply in time. */
    void expectReply() {
        Watched now = watched;
        if (now != null) {
            now.watchdog.expectReply();
        }
    }

    /** Reports the end of a call. An error reply is a sign of life too. */
    void ended(StatefulConnection<String, String> used, @Nullable Throwable error) {
        Watched now = watched;
        if (now != null
                && now.connection == used
                && (error == null || error instanceof RedisCommandExecutionException)) {
            now.watchdog.replied();
        }
    }

    /** Looks for the master if the error comes from a replica. */
    void failed(Throwable error) {
        Watched now = watched;
        if (now != null && RedisErrors.isFromReplica(error)) {
            now.watchdog.rejected();
        }
    }

    boolean isReplaced(StatefulConnection<String, String> used) {
        Watched now = watched;
        return now != null && now.connection != used;
    }

    /** Lettuce reports a replaced connection as closed, which would be a permanent failure. */
    Throwable explain(StatefulConnection<String, String> used, Throwable error) {
        return isReplaced(used) ? RedisErrors.replaced() : error;
    }

    /** Completes when the connection has a successor. */
    Mono<Void> whenReplaced(StatefulConnection<String, String> used) {
        Watched now = watched;
        if (now == null) {
            return Mono.never();
        }
        return now.connection == used ? now.replaced.asMono() : Mono.empty();
    }

    /** Returns the address for messages, without a password; empty if only the user's client knows it. */
    String server() {
        return server;
    }

    /** Emits the connection. It is still down if no successor has reached a master in time. */
    Mono<C> get() {
        return Futures.observe(() -> isDown() ? reconnect().thenCompose(ended -> future()) : future());
    }

    /** Returns whether a replaceable connection waits for Lettuce to reconnect it. */
    boolean isDown() {
        Watched now = watched;
        return now != null && now.isDown();
    }

    private CompletableFuture<Boolean> reconnect() {
        Watched now = watched;
        return now != null && now.isDown() ? now.reconnect() : CompletableFuture.completedFuture(true);
    }

    /** Returns the connection if it is open already, else null. */
    @Nullable
    C opened() {
        CompletableFuture<C> known = current.get();
        return known == null || !known.isDone() || known.isCompletedExceptionally() ? null : known.getNow(null);
    }

    private CompletableFuture<C> future() {
        while (true) {
            CompletableFuture<C> known = current.get();
            if (known == closed || (known != null && !known.isCompletedExceptionally())) {
                return known;
            }
            CompletableFuture<C> attempt = new CompletableFuture<>();
            if (current.compareAndSet(known, attempt)) {
                start(attempt);
                return attempt;
            }
        }
    }

    private void start(CompletableFuture<C> attempt) {
        CompletionStage<? extends C> opening;
        try {
            opening = open.get();
        } catch (Throwable e) { // even an Error must end the attempt, because callers wait for it
            attempt.completeExceptionally(RedisConnectionException.create(e));
            return;
        }
        opening.whenComplete((connection, error) -> {
            if (error != null) {
                attempt.completeExceptionally(RedisConnectionException.create(error));
            } else {
                adopt(attempt, connection);
            }
        });
    }

    private void adopt(CompletableFuture<C> attempt, C connection) {
        if (!group.isEmpty()) {
            Watched now = new Watched(attempt, connection);
            connection.addListener(now);
            watched = now;
        }
        try {
            prepare.accept(connection);
        } catch (Throwable e) { // even an Error must end the attempt, because callers wait for it
            attempt.completeExceptionally(RedisConnectionException.create(e));
            return;
        }
        attempt.complete(connection);
    }

    /** Closes the connection, also one that is still being opened; later uses fail. */
    Mono<Void> close() {
        return Mono.defer(() -> {
            CompletableFuture<C> last = current.getAndSet(closed);
            Watched now = watched;
            if (now != null) {
                now.watchdog.stop();
            }
            if (last == null || last == closed || !owned) {
                return Mono.empty();
            }
            return Futures.observe(() -> last)
                    // A failed attempt has left nothing to close, and its callers got the error.
                    .onErrorComplete()
                    .flatMap(connection -> Mono.fromFuture(connection.closeAsync()));
        });
    }

    private void follow() {
        Watched now = watched;
        if (now != null) {
            now.watchdog.follow();
        }
    }

    /** An open connection, until it is replaced. */
    private final class Watched implements RedisConnectionStateListener {
        final CompletableFuture<C> attempt;
        final C connection;
        final ReplyWatchdog watchdog;
        final Sinks.Empty<Void> replaced = Sinks.empty();

        /** Guarded by this. Ends the callers' wait for a successor; null before the first wait of an outage. */
        private @Nullable CompletableFuture<Boolean> reconnected;

        Watched(CompletableFuture<C> attempt, C connection) {
            this.attempt = attempt;
            this.connection = connection;
            Mono<Boolean> ping = RedisScript.send(connection, CommandType.PING, RedisScript::args)
                    .thenReturn(true)
                    .onErrorResume(e -> Mono.just(e instanceof RedisCommandExecutionException));
            this.watchdog = new ReplyWatchdog(
                    Schedulers.parallel(),
                    ping,
                    () -> blockingTime,
                    () -> openSuccessor().subscribe());
        }

        boolean isDown() {
            return !connection.isOpen() && !RedisErrors.isClosed(connection);
        }

        CompletableFuture<Boolean> reconnect() {
            CompletableFuture<Boolean> ended = new CompletableFuture<>();
            Mono<Long> pause;
            synchronized (this) {
                if (reconnected != null && !reconnected.isDone()) {
                    return reconnected;
                }
                pause = reconnected == null ? Mono.empty() : Mono.delay(RECONNECT_PAUSE);
                reconnected = ended;
            }
            pause.then(Mono.fromFuture(() -> openSuccessor().toFuture(), true))
                    .take(LONGEST_RECONNECT)
                    .takeUntilOther(Mono.fromFuture(ended, true))
                    .subscribe(null, ended::completeExceptionally, () -> ended.complete(true));
            return ended;
        }

        /** Lettuce has reconnected by itself, so the callers need no successor. */
        @Override
        public void onRedisConnected(RedisChannelHandler<?, ?> connected, SocketAddress address) {
            CompletableFuture<Boolean> ended;
            synchronized (this) {
                ended = reconnected;
                reconnected = null;
            }
            if (ended != null) {
                ended.complete(true);
            }
        }

        private Mono<Void> openSuccessor() {
            if (RedisErrors.isClosed(connection)) { // also when the user has shut the client down
                watchdog.stop();
                return Mono.empty();
            }
            return Mono.<C>fromCompletionStage(open)
                    .flatMap(next -> MasterCheck.reachesMaster(next)
                            .map(isMaster -> isMaster && switchTo(next) ? connection : next))
                    .flatMap(unused -> Mono.fromFuture(unused.closeAsync()))
                    .doOnError(e -> LOG.debug("The connection to Redis could not be replaced yet", e))
                    .onErrorComplete();
        }

        private boolean switchTo(C next) {
            boolean wasDown = isDown();
            CompletableFuture<C> successor = new CompletableFuture<>();
            if (!(wasDown || watchdog.needsSuccessor()) || !current.compareAndSet(attempt, successor)) {
                return false;
            }
            watchdog.stop();
            UnsentCommands.dropAtClose(connection);
            adopt(successor, next);
            replaced.tryEmitEmpty().orThrow();
            if (wasDown) {
                // An open connection of the group stays, because its calls would end with an unknown outcome.
                group.stream()
                        .filter(LazyConnection::isDown)
                        .forEach(member -> member.get().subscribe(null, e -> LOG.debug("A reconnect has failed", e)));
            } else if (!watchdog.isFollowing()) {
                LOG.info("Connected to Redis again: the old connection was silent, or led to a replica");
                group.stream().filter(member -> member != LazyConnection.this).forEach(LazyConnection::follow);
            }
            return true;
        }
    }
}
