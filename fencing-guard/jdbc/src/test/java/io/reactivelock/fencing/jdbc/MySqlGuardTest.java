package io.reactivelock.fencing.jdbc;

import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The contracts on MySQL with Connector/J. */
@Tag("nightly")
@EnabledIfSystemProperty(named = "reactivelock.long", matches = "true", disabledReason = "takes minutes")
class MySqlGuardTest extends JdbcOnMySql {
    @RegisterExtension
    static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MYSQL);

    MySqlGuardTest() {
        super(SERVER, Driver.CONNECTOR_J);
    }
}
