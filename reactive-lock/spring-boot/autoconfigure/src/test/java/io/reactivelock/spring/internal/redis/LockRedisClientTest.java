package io.reactivelock.spring.internal.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.AbstractRedisClient;
import io.lettuce.core.cluster.ClusterClientOptions;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

class LockRedisClientTest {
    @Test
    @DisplayName("G10: a Cluster client looks for the successor of a silent master")
    void refreshesTheClusterTopologyPeriodically() {
        var factory = new LettuceConnectionFactory(new RedisClusterConfiguration(List.of("127.0.0.1:1")));
        try (AbstractRedisClient client = LockRedisClient.createClient(factory)) {
            var refresh = ((ClusterClientOptions) client.getOptions()).getTopologyRefreshOptions();

            assertThat(refresh.isPeriodicRefreshEnabled()).isTrue();
            assertThat(refresh.getRefreshPeriod()).hasSeconds(10);
        }
    }
}
