package io.reactivelock.pgguard;

import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The guard on MySQL. */
@Tag("nightly")
class VertxMySqlNightlyTest extends VertxOnMySql {
    @RegisterExtension
    static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MYSQL);

    VertxMySqlNightlyTest() {
        super(SERVER);
    }
}
