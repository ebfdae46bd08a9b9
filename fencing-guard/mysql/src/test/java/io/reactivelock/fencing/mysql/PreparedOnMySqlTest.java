package io.reactivelock.fencing.mysql;

import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.MySqlServer;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The tests on MySQL with r2dbc-mariadb, and statements that the server prepares. */
@Tag("nightly")
class PreparedOnMySqlTest {
    @RegisterExtension
    static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MYSQL);

    private interface Setting extends Target {
        @Override
        default MySqlServer server() {
            return SERVER.server();
        }

        @Override
        default String url(MySqlDatabase target) {
            return target.r2dbcMariadbUrl() + "&useServerPrepStmts=true";
        }
    }

    @Nested
    class Advances extends AdvanceTest implements Setting {}

    @Nested
    class Writes extends WriteTest implements Setting {}

    @Nested
    class Checks extends CheckTest implements Setting {}

    @Nested
    class Updates extends UpdateTest implements Setting {}

    @Nested
    class Schemas extends SchemaTest implements Setting {}

    @Nested
    class EnforcedTables extends EnforceTest implements Setting {}

    @Nested
    class Faults extends FaultsTest implements Setting {}
}
