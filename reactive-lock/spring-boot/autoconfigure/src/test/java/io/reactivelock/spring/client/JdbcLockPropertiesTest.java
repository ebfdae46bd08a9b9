package io.reactivelock.spring.client;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.jdbc.JdbcLockBackend;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;

class JdbcLockPropertiesTest {
    /** Only the backend knows the range, so its refusal shows that the value has reached it. */
    @Test
    void passesTheNumberOfSessionsToTheBackend() {
        JdbcLockProperties properties = new Binder(
                        new MapConfigurationPropertySource(Map.of("reactive-lock.jdbc.sessions", "65")))
                .bindOrCreate("reactive-lock.jdbc", JdbcLockProperties.class);
        try (HikariDataSource pool = new HikariDataSource()) {
            pool.setJdbcUrl("jdbc:postgresql://127.0.0.1:1/shop");

            assertThatThrownBy(() -> properties.configured(JdbcLockBackend.create(pool)))
                    .hasMessageContaining("reactive-lock.jdbc.sessions")
                    .hasMessageContaining("from 1 to 64, but was 65");
        }
    }
}
