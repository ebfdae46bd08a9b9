package io.reactivelock.spring.shapes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.never;
import static org.mockito.Mockito.verify;

import io.r2dbc.spi.ConnectionFactory;
import java.sql.SQLException;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

/** An application that takes no locks does not notice the starter. */
class UnusedStarterTest {
    @Test
    void opensNoJdbcConnection() throws SQLException {
        DataSource pool = mock(DataSource.class);

        Applications.start(beans -> JdbcShop.primary(beans, () -> pool)).close();

        verify(pool, never()).getConnection();
    }

    @Test
    void neverAsksARouterForItsTenant() {
        AtomicInteger lookups = new AtomicInteger();
        DataSource router = new JdbcShop.Router(lookups::incrementAndGet, mock(DataSource.class), Map.of());

        Applications.start(beans -> JdbcShop.primary(beans, () -> router)).close();

        assertThat(lookups).hasValue(0);
    }

    @Test
    void needsNoR2dbcMetadata() {
        ConnectionFactory pool = mock(ConnectionFactory.class);

        Applications.start(beans -> R2dbcShop.primary(beans, () -> pool), "reactive-lock.redis.url=redis://127.0.0.1:1")
                .close();

        verify(pool, never()).create();
    }
}
