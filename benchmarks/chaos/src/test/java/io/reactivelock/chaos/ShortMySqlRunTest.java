package io.reactivelock.chaos;

import io.reactivelock.chaos.fault.ChaosTopology;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

@DisplayName("A short run with real faults, with locks and data in one MariaDB or MySQL")
@Tag("nightly")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class ShortMySqlRunTest {
    @RegisterExtension
    static final MySqlExtension MYSQL = MySqlExtension.ofOnesOwn();

    @Test
    @DisplayName("B1, B5, D1, D3, E1, E2: no violation, and the controls take harm")
    void findsNoViolationAndHarmsTheControls() {
        ShortRunTest.assertCleanRun(
                MySqlFlavour.byDefault() == MySqlFlavour.MYSQL ? ChaosTopology.MYSQL : ChaosTopology.MARIADB);
    }
}
