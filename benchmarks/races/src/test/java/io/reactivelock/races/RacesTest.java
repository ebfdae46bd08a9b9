package io.reactivelock.races;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.openjdk.jcstress.JCStress;
import org.openjdk.jcstress.Options;

/**
 * Runs each race of this module on two threads, some hundred thousand times, in separate JVMs. One test runs them all,
 * because jcstress keeps its configurations: a second run in this JVM would do everything twice.
 */
@Tag("nightly")
class RacesTest {
    private static final int RACES = 14;

    /**
     * Short strides keep the run close to the time of its iterations. Most of the rest is the start of JVMs, which is
     * faster with the first compiler alone. A longer run also uses the optimising compiler, which reorders more.
     */
    private static final String SHORT =
            "-sc false -af NONE -pth false -jvmArgs -XX:+UseSerialGC -jvmArgsPrepend -XX:TieredStopAtLevel=1"
                    + " -f 1 -iters 1 -time 250 -strideSize 128";

    /** The arguments of a longer run, such as {@code -m quick}. */
    private static final String ARGUMENTS = System.getProperty("reactivelock.races", SHORT);

    @TempDir
    private Path reports;

    @Test
    @Timeout(value = 3, unit = TimeUnit.HOURS) // a longer run
    @DisplayName(
            "A1, A3, B5, C7, F5, F10, G2: every race has only its listed outcomes, and the control loses an update")
    void onlyTheControlHasAForbiddenOutcome() throws Exception {
        if (Runtime.getRuntime().availableProcessors() < 2) {
            String reason = "Races are not run: they need two processors";
            System.out.println(reason);
            Assumptions.abort(reason);
        }
        List<String> arguments = new ArrayList<>(List.of(ARGUMENTS.split(" ")));
        Collections.addAll(arguments, "-t", "io.reactivelock", "-r", reports.toString());
        Options options = new Options(arguments.toArray(String[]::new));
        assertThat(options.parse()).isTrue();
        JCStress races = new JCStress(options);

        AssertionError failures = assertThrows(AssertionError.class, races::run);

        assertThat(failures.getMessage().lines().skip(1))
                .isNotEmpty()
                .allSatisfy(failure -> assertThat(failure)
                        .startsWith(LostUpdate.class.getName())
                        .contains("Observed forbidden state: 1"));
        assertThat(races.getTests())
                .hasSize(RACES + 1)
                .allSatisfy(race -> assertThat(reports.resolve(race + ".html")).exists());
    }
}
