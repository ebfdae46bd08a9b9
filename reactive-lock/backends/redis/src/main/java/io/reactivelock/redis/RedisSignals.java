package io.reactivelock.redis;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.lettuce.core.StatefulRedisConnectionImpl;
import io.lettuce.core.codec.RedisCodec;
import io.lettuce.core.pubsub.RedisPubSubAdapter;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnection;
import io.reactivelock.Holder;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.WaitSignal;
import java.nio.ByteBuffer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import reactor.core.publisher.Flux;
import reactor.core.publisher.FluxSink;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/** Subscribes to a client's channel, and turns the scripts' messages into signals. */
final class RedisSignals {
    private static final Logger LOG = Loggers.getLogger(RedisSignals.class);
    private static final String PRINTABLE =
            IntStream.rangeClosed(' ', '~').mapToObj(Character::toString).collect(Collectors.joining());

    private final LazyConnection<? extends StatefulRedisPubSubConnection<String, String>> connection;
    private final String channel;

    private final LocalTurns turns;

    /** Takes the messages that are no signals, and returns false for all others. */
    private final Predicate<String> interceptor;

    RedisSignals(
            LazyConnection<? extends StatefulRedisPubSubConnection<String, String>> connection,
            String channel,
            LocalTurns turns,
            Predicate<String> interceptor) {
        this.connection = connection;
        this.channel = channel;
        this.turns = turns;
        this.interceptor = interceptor;
    }

    /**
     * Rejects a codec that changes channel names or messages, because hand-offs would be lost without any error.
     * Channels and messages are printable ASCII.
     */
    static void requireCodec(StatefulRedisPubSubConnection<String, String> connection) {
        RedisCodec<String, String> codec = codec(connection);
        if (!keepsText(codec)) {
            throw new IllegalArgumentException(
                    "the connection for pub/sub needs a codec that writes and reads keys and values as they are, like"
                            + " StringCodec.UTF8; hand-offs would never arrive with "
                            + codec);
        }
    }

    /** Lettuce 6 has {@code getCodec} on the implementation only. A wrapped connection offers only the interface. */
    private static RedisCodec<String, String> codec(StatefulRedisPubSubConnection<String, String> connection) {
        return connection instanceof StatefulRedisConnectionImpl<String, String> lettuce
                ? lettuce.getCodec()
                : connection.getCodec();
    }

    private static boolean keepsText(RedisCodec<String, String> codec) {
        String text = "lock:wake:" + PRINTABLE;
        ByteBuffer bytes = US_ASCII.encode(text);
        try {
            return codec.encodeKey(text).equals(bytes)
                    && text.equals(codec.decodeKey(bytes.duplicate()))
                    && text.equals(codec.decodeValue(bytes.duplicate()));
        } catch (RuntimeException e) { // some codecs can decode only their own output
            return false;
        }
    }

    /** Buffers without a limit for a slow subscriber: there is about one message per waiter of this client. */
    Flux<WaitSignal> signals() {
        return connection
                .get()
                .flatMapMany(this::untilReplaced)
                .repeat()
                .onErrorMap(e -> RedisErrors.map(RedisErrors.NO_LOCK, connection.server(), e));
    }

    private Flux<WaitSignal> untilReplaced(StatefulRedisPubSubConnection<String, String> opened) {
        return Flux.<WaitSignal>create(sink -> new Subscription(opened, sink).start())
                .doFirst(connection::expectReply)
                .takeUntilOther(connection.whenReplaced(opened))
                .onErrorComplete(e -> connection.isReplaced(opened));
    }

    /** Lets a waiter without heartbeats detect a silent subscription. */
    Mono<AttemptResult> expectIfQueued(Mono<AttemptResult> attempt) {
        return attempt.doOnNext(result -> {
            if (result instanceof AttemptResult.Queued) {
                connection.expectReply();
            }
        });
    }

    /** Starts the watchdog, which replaces the connection unless a message or a PING proves that it works. */
    void expectMessage() {
        connection.expectReply();
    }

    Mono<Void> connect() {
        return connection.get().then().onErrorMap(e -> RedisErrors.map(RedisErrors.NO_LOCK, connection.server(), e));
    }

    /** Parses a message of {@code lock-rules.lua}, {@code queue.lua} or {@code renew.lua}. */
    private WaitSignal parse(String message) {
        if (message.isEmpty()) {
            return new WaitSignal.Heartbeat();
        }
        if (message.equals("?")) {
            return new WaitSignal.Recheck(); // the server may have dropped this client's waiters
        }
        if (message.startsWith("?")) {
            return new WaitSignal.Turn(Holder.parse(message.substring(1))); // the awaited lease was shortened
        }
        String[] words = message.split(" ", -1);
        if (words.length == 1) {
            return new WaitSignal.Contended(Holder.parse(message));
        }
        // In a Cluster, release 2027-01-09 can omit the time of a grant.
        if (words.length == 5) {
            return new WaitSignal.Turn(Holder.parse(words[0]));
        }
        return new WaitSignal.HandOff(Holder.parse(words[0]));
    }

    private final class Subscription extends RedisPubSubAdapter<String, String> {
        private final StatefulRedisPubSubConnection<String, String> connection;
        private final FluxSink<WaitSignal> sink;

        Subscription(StatefulRedisPubSubConnection<String, String> connection, FluxSink<WaitSignal> sink) {
            this.connection = connection;
            this.sink = sink;
        }

        void start() {
            connection.addListener(this);
            sink.onDispose(this::stop);
            subscribe();
        }

        private void subscribe() {
            connection.async().subscribe(channel).whenComplete((done, error) -> {
                if (error != null && !sink.isCancelled()) {
                    fail(error);
                }
            });
        }

        private void fail(Throwable error) {
            if (turns.removeListener(sink)) {
                sink.next(new WaitSignal.Recheck()); // waiters that rely on a local turn have to poll again
            }
            sink.error(error);
        }

        /** Only Redis proves to the watchdog that the connection works; a local turn does not. */
        private void receive(WaitSignal signal) {
            RedisSignals.this.connection.ended(connection, null);
            sink.next(signal);
        }

        private void stop() {
            connection.removeListener(this);
            turns.removeListener(sink);
            try {
                connection.async().unsubscribe(channel).whenComplete((done, error) -> {
                    if (error != null) {
                        LOG.debug("The subscription of {} ended without an answer", channel, error);
                    }
                });
            } catch (RuntimeException e) { // the client was shut down, and the subscription with it
                LOG.debug("The subscription of {} had ended", channel, e);
            }
        }

        /** Also runs after a reconnect, when Lettuce has subscribed again. Messages may have been lost meanwhile. */
        @Override
        public void subscribed(String subscribed, long count) {
            if (subscribed.equals(channel)) {
                turns.addListener(sink);
                if (sink.isCancelled()) { // stop() may have come first
                    turns.removeListener(sink);
                }
                receive(new WaitSignal.Recheck());
            }
        }

        /** Subscribes again if another subscriber of this backend, or the connection's owner, has unsubscribed. */
        @Override
        public void unsubscribed(String unsubscribed, long count) {
            if (unsubscribed.equals(channel)) {
                subscribe();
            }
        }

        @Override
        public void message(String from, String message) {
            if (from.equals(channel)) {
                WaitSignal signal;
                try {
                    if (interceptor.test(message)) {
                        return;
                    }
                    signal = parse(message);
                } catch (RuntimeException e) {
                    LOG.warn("Ignored a foreign message on {}: {}", channel, message, e);
                    return;
                }
                receive(signal);
            }
        }
    }
}
