package io.reactivelock.redis;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.redis.DirectoryCalls.hold;
import static io.reactivelock.redis.RedisFixture.CHECK;
import static io.reactivelock.redis.RedisFixture.command;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisClient;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.NettyCustomizer;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.MessageToMessageEncoder;
import io.reactivelock.Holder;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.WaitQueue;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.testservers.RedisServer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A server that refuses PUBLISH to scripts, as ElastiCache Serverless does for a channel in another slot. */
@Tag("full")
class UnsentMessagesTest {
    private final RedisServer server = RedisServer.start();
    private final ClientResources resources = ClientResources.builder()
            .nettyCustomizer(new NettyCustomizer() {
                @Override
                public void afterChannelInitialized(Channel channel) {
                    channel.pipeline().addFirst(new RefusedPublish());
                }
            })
            .build();
    private final RedisClient client = RedisClient.create(resources, server.uri());
    private final RedisLockBackend locks = RedisLockBackend.create(client).claimTime(RedisFixture.CLAIM);

    /** Makes the scripts call an unknown command, whose name has the same length. */
    private static final class RefusedPublish extends MessageToMessageEncoder<ByteBuf> {
        @Override
        protected void encode(ChannelHandlerContext context, ByteBuf request, List<Object> out) {
            out.add(Unpooled.copiedBuffer(request.toString(ISO_8859_1).replace("'PUBLISH'", "'REFUSED'"), ISO_8859_1));
        }
    }

    @AfterEach
    void close() throws InterruptedException {
        locks.close().block(PATIENCE);
        client.shutdown(Duration.ZERO, PATIENCE);
        assertThat(resources.shutdown(0, 2, TimeUnit.SECONDS).await(PATIENCE.toMillis()))
                .isTrue();
        server.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"locks", "permits", "bridge"})
    @DisplayName("F1: a waiter hears of its turn after a release, and after an operator's release")
    void wakesTheNextWaiter(String kind) {
        LockBackend backend = switch (kind) {
            case "permits" -> locks.permits().orElseThrow();
            case "bridge" -> locks.legacyKeyPrefix("old");
            default -> locks;
        };
        WaitQueue queue = backend.waitQueue().orElseThrow();
        Flux<WaitSignal> signals = queue.signals().cache();
        signals.blockFirst(PATIENCE);
        List<Holder> holders = List.of(holder(), holder(), holder());
        holders.forEach(holder -> get(queue.enqueue(command("a", holder), CHECK)));

        assertThat(get(backend.release("a", holders.get(0)))).isTrue();
        assertThat(get(turns(signals).next())).isEqualTo(holders.get(1));

        get(queue.enqueue(command("a", holders.get(1)), CHECK));
        LockDirectory directory = backend.directory().orElseThrow();
        ListedHold hold = hold(directory, "a");
        directory.revoke("a", hold).then(directory.release("a", hold)).block(PATIENCE);
        assertThat(get(turns(signals).elementAt(1))).isEqualTo(holders.get(2));
    }

    private static Flux<Holder> turns(Flux<WaitSignal> signals) {
        return signals.handle((signal, sink) -> {
            if (signal instanceof WaitSignal.HandOff handOff) {
                sink.next(handOff.holder());
            } else if (signal instanceof WaitSignal.Turn turn) {
                sink.next(turn.holder());
            }
        });
    }

    @Test
    @DisplayName("F12: a message for a chosen node still reaches its channel")
    void publishesTheMessageOfANode() {
        LazyConnection<?> connection = LazyConnection.given(client.connect());
        Holder waiter = holder();
        Flux<WaitSignal> signals = locks.signals().cache();
        signals.blockFirst(PATIENCE);

        Mono<Void> published = NodePublisher.publish(connection, "a key", locks.channel(), "?" + waiter);

        assertThat(get(published.then(turns(signals).next()))).isEqualTo(waiter);
    }
}
