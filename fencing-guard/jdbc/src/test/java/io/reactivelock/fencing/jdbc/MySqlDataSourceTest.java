package io.reactivelock.fencing.jdbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.r2dbc.MySqlGuardDatabase;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

@Tag("nightly")
class MySqlDataSourceTest extends MySqlDataSourceContract {
    @RegisterExtension
    static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MYSQL);

    private static MySqlGuardDatabase shared;

    MySqlDataSourceTest() {
        super(shared, Driver.CONNECTOR_J);
    }

    @BeforeAll
    static void create() {
        shared = MySqlGuardDatabase.create(SERVER.server(), MySqlDatabase::r2dbcMariadbUrl);
    }

    /** HikariCP recommends these options. The reply to a repeated advance has more columns than that to a first one. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void advancesWithCachedResultMetadata(boolean preparesOnServer) {
        var connections = (DriverManagerDataSource)
                Driver.CONNECTOR_J.connections(shared, shared.host(), shared.port(), Map.of());
        connections.setUrl(connections.getUrl() + "&cacheResultSetMetadata=true&cachePrepStmts=true&useServerPrepStmts="
                + preparesOnServer);

        for (List<Integer> tokens : List.of(List.of(1, 2, 2), List.of(2, 3, 3), List.of(4, 4, 5))) {
            try (HikariDataSource single = Driver.pool(connections, 1, true)) {
                JdbcFencingGuard caching = JdbcFencingGuard.create(
                        single, FencingGuardOptions.defaults().replyTimeout(PATIENCE));
                for (int token : tokens) {
                    caching.advance(resource, new FencingToken(token, new Holder(1, 1)))
                            .block(PATIENCE);

                    assertThat(database.highest(resource)).isEqualTo(token);
                }
            }
        }
    }
}
