package io.reactivelock.fencing.internal.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Released instances call {@code enforce} at each start. The names here come from the classes of those releases. */
class MySqlTriggersTest {
    private static final List<String> OF_2026_12_29 = named(
            "2aca66c6-b59f-33f5-affa-b46598040dce",
            "5d89f7d4-ceeb-3e2b-ba87-a80b626594f7",
            "d5f3e53f-804c-3379-8f38-cf57403f3169");
    private static final List<String> OF_2026_12_31 = named(
            "59f3bbf5-87b5-3aa2-ac7a-0086d5efbafb",
            "8a7e2d53-88e1-3175-90b3-0d5da85880e1",
            "3b7af149-8c21-31d7-8c55-977b4d714582");

    private final MySqlTriggers triggers = new MySqlTriggers(
            "enforce", MySqlTable.parse("stock"), "CONCAT('item:', sku)", "shop", List.of("sku", "units"));

    private static List<String> named(String... hashes) {
        return Stream.of(hashes).map(hash -> "fencing_guard_enforce_" + hash).toList();
    }

    private static List<String> names(String verb, List<String> statements) {
        return statements.stream()
                .filter(sql -> sql.startsWith(verb))
                .map(sql -> sql.split("`", -1)[1])
                .toList();
    }

    @Test
    void theSuccessorsOfOldTriggersHaveNamesThatTheOldReleaseKeeps() { // E17
        List<String> upgrade = triggers.install(OF_2026_12_29);
        List<String> upgraded = names("CREATE", upgrade);
        List<String> replaced = names("CREATE", triggers.replace(upgraded));

        assertThat(names("DROP", upgrade)).isEqualTo(OF_2026_12_29);
        assertThat(replaced).doesNotContainAnyElementsOf(upgraded).allMatch(name -> name.length() == 64);
        assertThat(List.of(upgraded, replaced)).allSatisfy(names -> {
            assertThat(OF_2026_12_29).allMatch(old -> names.stream().anyMatch(name -> name.startsWith(old)));
            assertThat(triggers.install(names)).isEmpty();
        });
    }

    @Test
    void otherTablesKeepTheNamesOfTheLastRelease() { // E17
        assertThat(names("CREATE", triggers.install(List.of()))).containsExactlyInAnyOrderElementsOf(OF_2026_12_31);
        assertThat(triggers.install(OF_2026_12_31)).isEmpty();
    }
}
