package io.reactivelock.fencing.mysql;

import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.MySqlServer;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The tests on MariaDB with r2dbc-mysql. */
@Tag("nightly")
class OtherDriverTest {
    @RegisterExtension
    static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MARIADB);

    private interface Setting extends Target {
        @Override
        default MySqlServer server() {
            return SERVER.server();
        }

        @Override
        default String url(MySqlDatabase target) {
            return target.r2dbcMysqlUrl();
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
