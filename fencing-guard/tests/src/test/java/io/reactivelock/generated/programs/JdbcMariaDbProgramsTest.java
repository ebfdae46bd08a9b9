package io.reactivelock.generated.programs;

import io.reactivelock.generated.Server;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("nightly")
class JdbcMariaDbProgramsTest extends JdbcPrograms {
    @RegisterExtension
    static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MARIADB);

    JdbcMariaDbProgramsTest() {
        super(Server.MARIADB);
    }
}
