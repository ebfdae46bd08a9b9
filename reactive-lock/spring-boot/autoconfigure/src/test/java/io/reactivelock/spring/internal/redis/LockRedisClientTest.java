package io.reactivelock.spring.internal.redis;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.AbstractRedisClient;
import io.lettuce.core.cluster.ClusterClientOptions;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.mock.env.MockEnvironment;
import org.springframework.test.util.ReflectionTestUtils;

class LockRedisClientTest {
    @Test
    @DisplayName("G10: a Cluster client looks for the successor of a silent master")
    void refreshesTheClusterTopologyPeriodically() {
        var environment = new MockEnvironment().withProperty("spring.data.redis.cluster.nodes", "127.0.0.1:1");
        var locks = new LockRedisClient(new DefaultListableBeanFactory(), environment);
        try (var client = (AbstractRedisClient) requireNonNull(ReflectionTestUtils.getField(locks, "client"))) {
            var refresh = ((ClusterClientOptions) client.getOptions()).getTopologyRefreshOptions();

            assertThat(refresh.isPeriodicRefreshEnabled()).isTrue();
            assertThat(refresh.getRefreshPeriod()).hasSeconds(10);
        }
    }
}
