package io.reactivelock.upgrades;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.shared.internal.Resources;
import io.reactivelock.testservers.internal.ReleasedSql;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A client recognises an outdated schema only by the names of its routines, so a change needs a new version. */
@Tag("full")
@DisplayName("The guard's versioned routines")
class ReleasedRoutinesTest {
    private static final Pattern ROUTINE = Pattern.compile(
            "(?ms)^CREATE [A-Z ]*(?:FUNCTION|PROCEDURE) [\\w .]*?(\\w+_v\\d+)\\(.*?(?:^//|\\$guard\\$;)");

    @ParameterizedTest
    @ValueSource(strings = {"postgresql", "mysql"})
    @DisplayName("equal those of the previous release, unless their version has risen")
    void changeOnlyWithTheirVersion(String database) {
        String released = database.equals("mysql")
                ? ReleasedSql.mySqlGuard(ReleasedSql.PREVIOUS)
                : ReleasedSql.postgresGuard(ReleasedSql.PREVIOUS);

        assertThat(changed(released, script(database)))
                .as("routines that have changed since the release; raise their suffixes")
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"postgresql, fencing_guard_once_v1", "mysql, fencing_guard_advance_v1"})
    @DisplayName("control: a change is found, unless the version has risen")
    void findsAChangedRoutine(String database, String routine) {
        String released = script(database);
        String edited = released.replace("p_token", "p_fence");

        assertThat(changed(released, edited)).contains(routine);
        assertThat(changed(released, edited.replaceAll("_v(\\d+)", "_v1$1"))).isEmpty();
    }

    private static List<String> changed(String released, String current) {
        Map<String, String> before = routines(released);
        Map<String, String> after = routines(current);
        assertThat(after).isNotEmpty();
        return after.keySet().stream()
                .filter(name -> before.containsKey(name) && !before.get(name).equals(after.get(name)))
                .toList();
    }

    /** Returns the definitions by name, without their comments and layout. */
    private static Map<String, String> routines(String script) {
        return ROUTINE.matcher(script.replaceAll("(--|#) .*", ""))
                .results()
                .collect(Collectors.toMap(routine -> routine.group(1), ReleasedRoutinesTest::definition));
    }

    private static String definition(MatchResult routine) {
        return routine.group().replaceAll("\\s+", " ");
    }

    private static String script(String database) {
        String path = "/io/reactivelock/fencing/" + database + "/fencing_guard.sql";
        return Resources.text(ReleasedRoutinesTest.class.getResourceAsStream(path), path);
    }
}
