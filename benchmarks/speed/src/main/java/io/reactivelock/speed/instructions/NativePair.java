package io.reactivelock.speed.instructions;

import io.lettuce.core.RedisClient;
import io.lettuce.core.SetArgs;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.output.IntegerOutput;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.ProtocolKeyword;
import io.reactivelock.speed.subject.MeasuredLock;
import io.reactivelock.speed.subject.NotHeld;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import reactor.core.publisher.Mono;

/** The cheapest lock of a recent server: {@code SET NX PX} and a native compare-and-delete, without a script. */
final class NativePair implements MeasuredLock {
    /** The command that deletes a key if it has a given value. */
    enum Delete {
        /** Since Redis 8.4. */
        DELEX,
        /** Since Valkey 9.0. */
        DELIFEQ;

        /** Returns the server's command, or empty if it has none. */
        static Optional<Delete> of(RedisCommands<String, String> redis) {
            return Stream.of(values())
                    .filter(delete -> redis.commandInfo(delete.name()).stream().anyMatch(Objects::nonNull))
                    .findFirst();
        }
    }

    private record Keyword(String text) implements ProtocolKeyword {
        @Override
        public byte[] getBytes() {
            return text.getBytes(StandardCharsets.US_ASCII);
        }
    }

    private final RedisClient client;
    private final StatefulRedisConnection<String, String> connection;
    private final Delete delete;
    private final Duration leaseTime;

    NativePair(String uri, Delete delete, Duration leaseTime) {
        this.client = RedisClient.create(uri);
        this.connection = client.connect();
        this.delete = delete;
        this.leaseTime = leaseTime;
    }

    @Override
    public Mono<HeldLock> acquire(String name) {
        return Mono.defer(() -> {
            String holder = UUID.randomUUID().toString().replace("-", "");
            return Mono.fromCompletionStage(connection
                            .async()
                            .set(name, holder, SetArgs.Builder.nx().px(leaseTime)))
                    .<HeldLock>map(granted -> () -> release(name, holder))
                    .switchIfEmpty(Mono.error(() -> NotHeld.of(name)));
        });
    }

    private Mono<Void> release(String name, String holder) {
        CommandArgs<String, String> args = new CommandArgs<>(StringCodec.UTF8).addKey(name);
        if (delete == Delete.DELEX) {
            args.add("IFEQ");
        }
        args.add(holder);
        return Mono.fromCompletionStage(() -> connection
                        .async()
                        .dispatch(new Keyword(delete.name()), new IntegerOutput<>(StringCodec.UTF8), args))
                .flatMap(deleted -> deleted == 1 ? Mono.empty() : Mono.error(NotHeld.of(name)));
    }

    @Override
    public void close() {
        client.shutdown();
    }
}
