package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.fencing.r2dbc.Terminal.ENDED;
import static io.reactivelock.fencing.r2dbc.Terminal.OK;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.testservers.PgBouncer;
import io.reactivelock.testservers.PgBouncerExtension;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Entries behind PgBouncer in transaction mode. The tests run only if PgBouncer is installed. */
@Tag("full")
class PooledEntriesTest extends EntryFixture {
    @RegisterExtension
    static final PgBouncerExtension BOUNCER = new PgBouncerExtension();

    @Test
    void aCommitLeavesNothingForTheNextClientOfTheSession() {
        database.execute("SELECT fencing_guard_enforce('item', 'sku')");
        try (PgBouncer bouncer = start()) {
            Terminal holder = open(through(bouncer));
            Terminal next = open(through(bouncer));
            String session = holder.ask("BEGIN", ENTER, SELL, "COMMIT", "SELECT pg_backend_pid()");

            assertThat(next.ask("BEGIN", "SELECT pg_backend_pid()")).isEqualTo(session);
            assertThat(next.ask("SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid()"))
                    .isEqualTo("0");
            assertThat(next.ask(SELL)).isEqualTo("FG005");
        }
    }

    @Test
    void anAdvanceEndsOnlyThePausedHolder() {
        try (PgBouncer bouncer = start()) {
            Terminal holder = open(through(bouncer));
            Terminal neighbour = open(through(bouncer));
            Terminal successor = open(through(bouncer));
            String session = holder.ask("BEGIN", ENTER, SELL, "SELECT pg_backend_pid()");
            assertThat(neighbour.ask("BEGIN", enter("b", 10))).isEqualTo(OK);

            assertThat(successor.ask(ADVANCE, UNITS)).isEqualTo("100");

            assertThat(successor.notices())
                    .singleElement()
                    .asString()
                    .startsWith("01FG0 ended session " + session + ",");
            assertThat(holder.ask("COMMIT")).isEqualTo(ENDED);
            assertThat(neighbour.ask("COMMIT")).isEqualTo(OK);
        }
    }

    private PgBouncer start() {
        return PgBouncer.start(database.server(), database.schema(), "transaction");
    }

    private ConnectionFactory through(PgBouncer bouncer) {
        return database.factory("127.0.0.1", bouncer.port(), Map.of("preparedStatementCacheQueries", 0));
    }
}
