package io.reactivelock.generated.cancellation;

import io.reactivelock.generated.Pair;
import io.reactivelock.generated.Server;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.PostgresExtension;
import java.sql.SQLException;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MutinyCancellationTest extends CancellationContract {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    @RegisterExtension
    static final MySqlExtension MARIADB = MySqlExtension.of(MySqlFlavour.MARIADB);

    @ParameterizedTest
    @DisplayName("G7: a cancelled request harms no other request, and leaks nothing")
    @CsvSource({"POSTGRESQL, vertx-pg-client", "MARIADB, vertx-mysql-client"})
    void cancelsAtEachStep(Server server, String driver) throws SQLException {
        verify(new Pair(server, driver), MutinyBank::new);
    }
}
