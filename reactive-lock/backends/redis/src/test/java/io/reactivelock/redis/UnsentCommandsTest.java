package io.reactivelock.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisClient;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.event.command.CommandListener;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.NettyCustomizer;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.reactivelock.testservers.RedisServer;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class UnsentCommandsTest {
    private final List<Channel> channels = new CopyOnWriteArrayList<>();

    @Test
    @DisplayName("A14: finds the socket behind Lettuce's default writer and its writer for listeners")
    void findsTheSocketBehindAllWriters() {
        ClientResources resources = ClientResources.builder()
                .nettyCustomizer(new NettyCustomizer() {
                    @Override
                    public void afterChannelInitialized(Channel channel) {
                        channels.add(channel);
                    }
                })
                .build();
        try (RedisClient client =
                RedisClient.create(resources, RedisServer.shared().uri())) {
            client.addListener(new CommandListener() {});
            StatefulRedisConnection<String, String> connection = client.connect();
            assertThat(channels.get(0).config().getOption(ChannelOption.SO_LINGER))
                    .isNotZero();

            UnsentCommands.dropAtClose(connection);

            assertThat(channels.get(0).config().getOption(ChannelOption.SO_LINGER))
                    .isZero();
        } finally {
            resources.shutdown(0, 2, TimeUnit.SECONDS).syncUninterruptibly();
        }
    }
}
