package io.reactivelock.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.releases.Release;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Each SQL script starts with a table that says who calls each of its routines. */
class RoutineTablesTest {
    private static final String CLIENT = "this release";
    private static final String FAST = "this release, fast forms";
    private static final String FALLBACK = "this release, as fallback";
    private static final String USERS = "operators and users";
    private static final String TRIGGERS = "triggers";
    private static final String HELPERS = "other routines";
    private static final String OLDER = "only older releases";

    private static final String DIALECTS = "fencing-guard/protocol/src/main/java/io/reactivelock/fencing/internal/";

    /** The scripts in the resources of one module, and the folder with the SQL of their client. */
    enum Schema {
        POSTGRES_GUARD("fencing_guard_", "fencing-guard/postgresql", DIALECTS + "postgresql"),
        MYSQL_GUARD("fencing_guard_", "fencing-guard/mysql-sql", DIALECTS + "mysql"),
        POSTGRES_LOCKS("reactive_lock_", "reactive-lock/backends/postgresql"),
        MYSQL_LOCKS("reactive_lock_", "reactive-lock/backends/mysql");

        private final String prefix;
        private final String module;
        private final String client;

        Schema(String prefix, String module) {
            this(prefix, module, module + "/src/main/java");
        }

        Schema(String prefix, String module, String client) {
            this.prefix = prefix;
            this.module = module;
            this.client = client;
        }

        List<String> scripts() {
            return texts(module + "/src/main/resources", ".sql");
        }
    }

    @ParameterizedTest
    @EnumSource
    void eachRoutineIsInOneRow(Schema schema) {
        assertThat(schema.scripts())
                .isNotEmpty()
                .allSatisfy(script -> assertThat(
                                listedIn(script, schema, CLIENT, FAST, FALLBACK, USERS, TRIGGERS, HELPERS, OLDER))
                        .isNotEmpty()
                        .containsExactlyInAnyOrderElementsOf(
                                bodies(schema, script).keySet()));
    }

    @ParameterizedTest
    @EnumSource
    void theRowsOfThisReleaseHaveTheRoutinesThatItsClientCalls(Schema schema) {
        Set<String> called = namedByClient(schema);
        called.retainAll(bodies(schema, String.join("\n", schema.scripts())).keySet());

        assertThat(listed(schema, CLIENT, FAST, FALLBACK)).containsExactlyInAnyOrderElementsOf(called);
    }

    @ParameterizedTest
    @EnumSource
    void theRowOfOlderReleasesHasTheRoutinesThatNothingElseReaches(Schema schema) {
        Map<String, String> unreached = bodies(schema, String.join("\n", schema.scripts()));
        Deque<String> reached = new ArrayDeque<>(listed(schema, CLIENT, FAST, FALLBACK, USERS, TRIGGERS));
        while (!reached.isEmpty()) {
            String body = unreached.remove(reached.pop());
            if (body != null) {
                matches("(\\w+)\\(", body).forEach(call -> reached.add(call.group(1)));
            }
        }

        assertThat(listed(schema, OLDER)).containsExactlyInAnyOrderElementsOf(unreached.keySet());
    }

    private static List<String> listed(Schema schema, String... rows) {
        return schema.scripts().stream()
                .flatMap(script -> listedIn(script, schema, rows).stream())
                .toList();
    }

    /** Returns the whole names in some rows of a script's table. Further lines of a row have no first column. */
    private static List<String> listedIn(String script, Schema schema, String... rows) {
        return Arrays.stream(rows)
                .flatMap(row -> matches("(?m)^-- " + row + " {2,}(.*(?:\\n-- {2,}.*)*)", script))
                .flatMap(cell -> matches("\\w+", cell.group(1).replaceAll("\\(of \\w+\\)", "")))
                .map(MatchResult::group)
                .map(name -> name.startsWith("fencing_guard3_") ? name : schema.prefix + name)
                .toList();
    }

    /** Returns the text of each routine. A routine that the script generates has the call of its model instead. */
    private static Map<String, String> bodies(Schema schema, String script) {
        // Neither a comment nor a look into the catalogue calls a routine.
        String sql = script.replaceAll("--.*|to_regprocedure\\('[^']*'", "");
        Map<String, String> bodies = new HashMap<>();
        matches("(?ms)^CREATE OR REPLACE \\w+ \\w+\\.(\\w+)(\\(.*?(\\$\\w+\\$).*?\\3)", sql)
                .forEach(routine -> bodies.put(routine.group(1), routine.group(2)));
        matches("(?ms)^CREATE PROCEDURE IF NOT EXISTS (\\w+)(.*?)^//", sql)
                .forEach(routine -> bodies.put(routine.group(1), routine.group(2)));
        if (schema == Schema.POSTGRES_GUARD) {
            matches("(?s)SELECT released, today.*?AS names", sql)
                    .flatMap(names -> matches("\\('(\\w+)', '(\\w+)'\\)", names.group()))
                    .forEach(alias -> bodies.put(schema.prefix + alias.group(1), schema.prefix + alias.group(2) + "("));
            matches("'WHEN \\(false\\)', '(\\w+)'", sql).forEach(trigger -> bodies.put(trigger.group(1), ""));
            Stream.of("", "_2")
                    .forEach(version -> bodies.put(
                            "fencing_guard_enter_prepared" + version, "fencing_guard3_enter" + version + "("));
        }
        matches("unnest\\('\\{([^}]*)}'::text\\[]\\) AS released", sql)
                .flatMap(names -> matches("\\w+", names.group(1)))
                .forEach(alias -> bodies.put(schema.prefix + alias.group(), schema.prefix + alias.group() + "_2("));
        return bodies;
    }

    /** Returns each word that the client's texts could call, and the routines of the enum {@code FenceFunction}. */
    private static Set<String> namedByClient(Schema schema) {
        List<String> sources = new ArrayList<>(texts(schema.client, ".java"));
        Set<String> names = new HashSet<>();
        if (schema == Schema.POSTGRES_GUARD) {
            sources.addAll(texts(schema.module + "/src/main/java", ".java"));
            matches(
                            "(?m)^ {4}(\\w+)\\((Routine.PROCEDURE)?",
                            texts(schema.module + "/src/main/java", "FenceFunction.java")
                                    .get(0))
                    .forEach(constant -> names.add((constant.group(2) == null ? schema.prefix : "fencing_guard3_")
                            + constant.group(1).toLowerCase(Locale.ROOT)));
        }
        String java = String.join("\n", sources).replaceAll("(\\w+)\" \\+ version", "$1( $1_2(");
        matches("(?<![@\\w])(\\w+)[(\"]", java).forEach(call -> names.add(call.group(1)));
        return names;
    }

    private static Stream<MatchResult> matches(String regex, String text) {
        return Pattern.compile(regex).matcher(text).results();
    }

    private static List<String> texts(String folder, String ending) {
        try (Stream<Path> files = Files.walk(Release.checkout().resolve(folder))) {
            List<String> texts = new ArrayList<>();
            for (Path file :
                    files.filter(one -> one.toString().endsWith(ending)).toList()) {
                texts.add(Files.readString(file));
            }
            return texts;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
