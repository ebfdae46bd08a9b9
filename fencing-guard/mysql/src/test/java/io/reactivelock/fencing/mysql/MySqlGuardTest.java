package io.reactivelock.fencing.mysql;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.GaleraContract;
import io.reactivelock.fencing.r2dbc.MySqlGuardDatabase;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.fencing.r2dbc.RoundTripContract;
import io.reactivelock.fencing.r2dbc.tools.Once;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import java.util.Map;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The guard on the default server with r2dbc-mariadb. */
@Tag("full")
@Tag("delayed")
class MySqlGuardTest extends R2dbcOnMySql {
    @RegisterExtension
    static final MySqlExtension SERVER = new MySqlExtension();

    MySqlGuardTest() {
        super(SERVER::server, MySqlDatabase::r2dbcMariadbUrl, new RoundTripContract.Limits(1, 1, 3, 3, 3));
    }

    @Test
    void leavesNoPreparedStatementOnTheServer() { // G7
        MySqlGuardDatabase database = pair().database();
        ConnectionPool one = Database.pool(database.sessions(database.host(), database.port(), Map.of()), 1);
        R2dbcFencingGuard guard = MySqlFencingGuard.create(one);
        FencingToken token = Database.token(1);
        Mono<String> prepared = guard.advance("unprepared", token)
                .then(guard.write("unprepared", token, it -> Database.run(it, "DO 1")))
                .then(Mono.usingWhen(
                        one.create(),
                        it -> Flux.from(it.createStatement("SHOW SESSION STATUS LIKE 'Com_stmt_prepare'")
                                        .execute())
                                .concatMap(result -> result.map(row -> String.valueOf(row.get(1, String.class))))
                                .single(),
                        Connection::close));

        assertThat(prepared.doFinally(signal -> one.dispose()).block(PATIENCE)).isEqualTo("0");
    }

    @Test
    void refusesADriverThatReplaysTransactions() { // A12
        MySqlGuardDatabase database = pair().database();
        String url = database.user().r2dbcMariadbUrl().replace("r2dbc:mariadb:", "r2dbc:pool:mariadb:sequential:");
        ConnectionFactory replaying = ConnectionFactories.get(url + "&transactionReplay=true");

        assertThatIllegalArgumentException()
                .isThrownBy(() -> MySqlFencingGuard.create(replaying))
                .withMessageContaining("transactionReplay");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Once.create(replaying, "payments"))
                .withMessageContaining("transactionReplay");
    }

    @Nested
    class OnGalera extends GaleraContract {
        OnGalera() {
            super(pair());
        }
    }
}
