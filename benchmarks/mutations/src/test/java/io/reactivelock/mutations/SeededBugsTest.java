package io.reactivelock.mutations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that every seeded bug can still be run on the current code. Only the run itself shows that the bug is killed.
 */
@DisplayName("The seeded bugs")
class SeededBugsTest {
    private static Path root;
    private static List<SeededBug> bugs;

    @BeforeAll
    static void read() throws IOException {
        root = Path.of("../..").toRealPath();
        bugs = SeededBug.all(root);
    }

    @Test
    @DisplayName("apply to the current code, and change it")
    void applyToTheCurrentCode() throws IOException {
        for (SeededBug bug : bugs) {
            for (Map.Entry<String, String> file : bug.applyIn(root).entrySet()) {
                assertThat(file.getValue()).as(bug.id()).isNotEqualTo(Files.readString(root.resolve(file.getKey())));
            }
        }
    }

    @Test
    @DisplayName("reach the assembled script from a patched part")
    void reachTheAssembledScript(@TempDir Path project) throws IOException {
        String main = "fencing-guard/mysql-sql/src/main/";
        Path parts = Files.createDirectories(project.resolve(main + "sql"));
        for (String name : List.of("20.sql", "30.sql", "10.sql", "10.sql.orig")) {
            Files.writeString(parts.resolve(name), name + ";");
        }

        assertThat(SqlParts.assemble(project, Map.of(main + "sql/20.sql", "bug;", "A.java", "a")))
                .isEqualTo(Map.of(
                        main + "resources/io/reactivelock/fencing/mysql/fencing_guard.sql",
                        "10.sql;bug;30.sql;",
                        "A.java",
                        "a"));
    }

    @Test
    @DisplayName("name tests that exist")
    void nameExistingTests() throws IOException {
        for (SeededBug bug : bugs) {
            assertThat(bug.test().exists(root)).as(bug.id() + ": " + bug.test()).isTrue();
        }
    }

    @Test
    @DisplayName("are refused where the code has changed")
    void areRefusedWhereTheCodeHasChanged() {
        Edit edit = Edit.parse(List.of("--- a/X", "+++ b/X", "@@ -1,2 +1,2 @@", " one", "-two", "+three"))
                .get(0);

        assertThat(edit.applyTo("zero\none\ntwo\n")).isEqualTo("zero\none\nthree\n");
        assertThatThrownBy(() -> edit.applyTo("one\nfour\n")).hasMessageContaining("no place");
        assertThatThrownBy(() -> edit.applyTo("one\ntwo\none\ntwo\n")).hasMessageContaining("more than one place");
    }
}
