package io.reactivelock.generated.programs;

import io.reactivelock.generated.Server;
import io.reactivelock.testservers.PostgresExtension;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("nightly")
class JdbcPostgresProgramsTest extends JdbcPrograms {
    @RegisterExtension
    static final PostgresExtension SERVER = new PostgresExtension();

    JdbcPostgresProgramsTest() {
        super(Server.POSTGRESQL);
    }
}
