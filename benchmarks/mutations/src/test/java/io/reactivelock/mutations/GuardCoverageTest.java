package io.reactivelock.mutations;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Demands a test of each rule of the guard on each pair of driver and database. */
class GuardCoverageTest {
    private static final Pattern GUARD_RULE = Pattern.compile("E\\d+|O4|T(4|6|7|9|10)");
    private static final Pattern SUPERCLASS = Pattern.compile("class \\w+(?:<[^>]+>)?\\s+extends\\s+([\\w.]+)");

    /** A contract ends with the subclasses for single databases. */
    private static final Pattern SUBCLASS = Pattern.compile("(?=static class On(?:Postgres|MySql) )");

    @ParameterizedTest
    @CsvSource({
        "R2DBC, PostgreSQL, fencing-guard/r2dbc",
        "R2DBC, MySQL, fencing-guard/mysql",
        "Vert.x, PostgreSQL, vertx-adapter/pg-guard",
        "Vert.x, MySQL, vertx-adapter/pg-guard"
    })
    void eachRuleHasEitherATestOnThePairOrAReason(String driver, String database, String module) throws IOException {
        Map<String, String> classes = new HashMap<>();
        Set<String> tests = new HashSet<>();
        for (String place : List.of("fencing-guard/r2dbc", module)) {
            Path folder = SourceFiles.root().resolve(place).resolve("src/test");
            for (Path file : SourceFiles.below(folder)) {
                String name = String.valueOf(file.getFileName()).replace(SourceFiles.SUFFIX, "");
                classes.putAll(parts(name, SpecCoverageTest.read(folder.resolve(file))));
                boolean onMySql = module.endsWith("mysql") || name.contains("MySql");
                if (place.equals(module) && name.endsWith("Test") && onMySql == database.equals("MySQL")) {
                    tests.add(name);
                }
            }
        }
        Set<String> untested = SpecCoverageTest.rules();
        untested.removeIf(GUARD_RULE.asMatchPredicate().negate());
        untested.removeAll(SpecCoverageTest.excused());
        assertThat(untested).contains("E1", "O4", "T6");

        untested.removeAll(cited(tests, classes));

        String subjects = String.join("|", driver, database, driver + " and " + database);
        Pattern reason = Pattern.compile("(?m)^\\| (?:" + subjects + ") \\| ([A-Z]\\d+) \\| \\w");
        assertThat(untested)
                .as("rules without a test on %s and %s, which the README must list exactly", driver, database)
                .isEqualTo(SpecCoverageTest.find(reason, SpecCoverageTest.read(SpecCoverageTest.README)));
    }

    @Test
    void aTestCitesOnlyTheRulesThatItInherits() {
        Map<String, String> classes = parts("Contract", """
                class Contract<D extends Database> { // E1
                    static class OnPostgres extends Contract<Postgres> { // E2
                    static class OnMySql extends Contract<MySql> { // E3
                """);
        classes.put("Unused", "class Unused { // E4");
        classes.put("PairTest", "class PairTest extends Contract.OnMySql { // E5");

        assertThat(cited(Set.of("PairTest"), classes)).containsExactly("E1", "E3", "E5");
    }

    /** Splits a source file into the texts of its class and of the subclasses for single databases. */
    private static Map<String, String> parts(String name, String source) {
        Map<String, String> parts = new HashMap<>();
        for (String part : SUBCLASS.split(source, -1)) {
            parts.put(parts.isEmpty() ? name : name + "." + part.split(" ", 4)[2], part);
        }
        return parts;
    }

    /** Returns the rules that the tests cite, with all classes that they or their nested classes extend. */
    private static Set<String> cited(Set<String> tests, Map<String, String> classes) {
        Set<String> cited = new TreeSet<>();
        Set<String> seen = new HashSet<>(tests);
        Deque<String> open = new ArrayDeque<>(tests);
        while (!open.isEmpty()) {
            String source = classes.getOrDefault(open.remove(), "");
            cited.addAll(SpecCoverageTest.citedIn(source));
            SpecCoverageTest.find(SUPERCLASS, source).stream().filter(seen::add).forEach(open::add);
        }
        return cited;
    }
}
