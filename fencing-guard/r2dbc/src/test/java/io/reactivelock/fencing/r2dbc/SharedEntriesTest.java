package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.fencing.r2dbc.Terminal.OK;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The check of a permit or a read lock above READ COMMITTED. The resource {@code new} has no fence. (E2) */
@Tag("full")
class SharedEntriesTest extends EntryFixture {
    private static String share(String resource, long token) {
        return "SELECT '' FROM fencing_guard_share_v2('" + resource + "', " + token + ", true)";
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "new"})
    void causesNoSerializationFailureAmongHolders(String resource) {
        List<Terminal> holders = List.of(open(), open(), open());
        for (Terminal holder : holders) {
            holder.ask("BEGIN ISOLATION LEVEL SERIALIZABLE", share(resource, 20), "INSERT INTO item VALUES ('c', 1)");
        }

        assertThat(holders.reversed().stream().map(holder -> holder.ask("COMMIT")))
                .containsOnly(OK);
        assertThat(database.number("SELECT count(*) FROM item WHERE sku = 'c'")).isEqualTo(3);
        assertThat(database.highest("new")).isZero();
    }

    @ParameterizedTest
    @CsvSource({"a, REPEATABLE READ", "a, SERIALIZABLE", "new, REPEATABLE READ", "new, SERIALIZABLE"})
    void rejectsAHolderWhoseSnapshotMissesAWriter(String resource, String level) {
        String begin = "BEGIN ISOLATION LEVEL " + level;
        Terminal holder = open();
        holder.ask(begin, SELL);

        open().ask(advance(resource, 21));

        assertThat(holder.ask(share(resource, 20))).isEqualTo("40001");
        assertThat(open().ask(begin, share(resource, 20))).isEqualTo("FG001");
    }
}
