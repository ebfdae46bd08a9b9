package io.reactivelock.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class NetworkChaosTest {

    private final StringWriter output = new StringWriter();

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--seed=1 | Missing required option",
                "--minutes=0 | --minutes is from 1 to 1440, not 0.",
                "--minutes=1 --lease=9 | --lease is from 10 to 600, not 9.",
                "--minutes=1 --fault=flood | Invalid value for option '--fault'",
                "--minutes=1 --library=pom.xml | --library must be a folder"
            })
    void rejectsAWrongOption(String options, String sentence) {
        assertThat(run(options.split(" "))).isEqualTo(2);
        assertThat(output.toString()).contains(sentence);
    }

    /**
     * These two faults need not harm the control, so a run may be void. Each has its own run, because a slow machine
     * begins only one fault within the minute.
     */
    @ParameterizedTest
    @ValueSource(strings = {"FORGOTTEN_FLOWS", "POSTGRES_FAILOVER"})
    @Tag("nightly")
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void goesOnAfterForgottenFlowsAndAFailover(String fault, @TempDir Path logs) { // G13, G14, A14
        int status = run("--minutes=1", "--fault=" + fault, "--logs=" + logs);

        assumeTrue(status != NetworkChaos.SKIPPED, output::toString);
        assertThat(status).describedAs("%s", output).isIn(0, NetworkChaos.VOID);
        assertThat(output.toString()).contains(fault + " of");
        assertThat(output.toString()).containsPattern("The writing job ran in [1-9]");
    }

    private int run(String... options) {
        PrintWriter both = new PrintWriter(output, true);
        return NetworkChaos.commandLine().setOut(both).setErr(both).execute(options);
    }
}
