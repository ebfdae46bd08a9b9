package io.reactivelock.spring.shapes;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.spring.shapes.R2dbcShop.Router;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.datasource.AbstractDataSource;
import reactor.core.publisher.Mono;

/** A holder's wait for a pool beside the main one ends at the silence limit, as that for the main pool does. (G13) */
@Tag("nightly")
class ExhaustedPoolsTest {
    private static final String GIVEN_UP = "no connection within the silenceLimit";
    private static final String[] PROPERTIES = {
        "reactive-lock.fencing.silence-limit=5s", "reactive-lock.fencing.initialize-schema=never"
    };

    private final Site main = Site.shared("main");
    private final String sku = Site.newSku();

    /** A wrapper whose pool the starter cannot reach. */
    static class OwnWrapper extends AbstractDataSource {
        private final DataSource pool;

        OwnWrapper(DataSource pool) {
            this.pool = pool;
        }

        @Override
        public Connection getConnection() throws SQLException {
            return pool.getConnection();
        }

        @Override
        public Connection getConnection(String username, String password) throws SQLException {
            return pool.getConnection(username, password);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void endsTheWaitOnJdbc(boolean isBehindAWrapper) throws SQLException {
        try (JdbcShop shop = new JdbcShop()) {
            HikariDataSource small = shop.pool(main);
            small.setMaximumPoolSize(1);
            DataSource second = isBehindAWrapper ? new OwnWrapper(small) : small;
            shop.start(
                    beans -> {
                        JdbcShop.primary(beans, () -> shop.pool(main));
                        beans.registerBean("second", DataSource.class, () -> second);
                    },
                    PROPERTIES);

            try (Connection only = small.getConnection()) {
                assertThatThrownBy(() -> shop.sales().locked(sku, shop.sale("plain", sku)))
                        .hasStackTraceContaining(GIVEN_UP);
                assertThat(only.isClosed()).isFalse();
            }
            assertThat(Thread.interrupted()).isFalse();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void endsTheWaitOnR2dbc(boolean isANewTarget) {
        ConnectionPool small = new ConnectionPool(ConnectionPoolConfiguration.builder(R2dbcShop.driver(main))
                .initialSize(0)
                .maxSize(1)
                .build());
        try (R2dbcShop shop = new R2dbcShop()) {
            if (isANewTarget) {
                Map<Object, Object> targets = new HashMap<>();
                shop.start(new Router(shop.pool(main), targets), PROPERTIES);
                targets.put("b", small);
                shop.context().getBean(Router.class).afterPropertiesSet();
            } else {
                shop.start(
                        beans -> {
                            R2dbcShop.primary(beans, () -> shop.pool(main));
                            beans.registerBean("second", ConnectionFactory.class, () -> small);
                        },
                        PROPERTIES);
            }
            io.r2dbc.spi.Connection only = Objects.requireNonNull(small.create().block(PATIENCE));
            Mono<Void> sale = shop.sales().locked(sku, R2dbcShop.asTenant("b", shop.sale("plain", sku)));

            assertThatThrownBy(() -> sale.block(PATIENCE)).hasStackTraceContaining(GIVEN_UP);

            Mono.from(only.close()).block(PATIENCE);
        } finally {
            small.disposeLater().block(PATIENCE);
        }
    }
}
