package io.reactivelock.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.testservers.PostgresServer;
import java.util.Locale;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Measures the disk space of one name, and of many cycles on it. The manual's figures use -Dcycles=200000. */
@Tag("nightly")
class PostgresStorageTest {
    private static final int CYCLES = Integer.getInteger("cycles", 4_000);
    private static final int CYCLES_PER_CALL = 1_000;
    private static final int NAMES = 10_000;

    private static final String SIZE = "SELECT pg_total_relation_size('reactive_lock')";

    private final PostgresServer server = PostgresServer.start();
    private final PostgresFixture fixture = new PostgresFixture(server);

    @AfterEach
    void close() {
        fixture.close();
        server.close();
    }

    @Test
    @DisplayName("a name that was used once takes a few hundred bytes")
    void aNameTakesAFewHundredBytes() {
        fixture.execute("DO $$ DECLARE me uuid; BEGIN FOR i IN 1.." + NAMES + " LOOP me := gen_random_uuid();"
                + cycle("'order:' || i") + " END LOOP; END $$");
        long size = Long.parseLong(fixture.query(SIZE));

        System.out.println("A name takes " + size / NAMES + " bytes, table and index");
        assertThat(size / NAMES).isBetween(100L, 500L);
    }

    /** Each cycle is two transactions, as for a client. Rows are updated in place, so vacuum has little to do. */
    @Test
    @DisplayName("many cycles on one name leave a small table")
    void manyCyclesLeaveASmallTable() {
        fixture.execute("CREATE PROCEDURE cycles(n integer) LANGUAGE plpgsql AS $$ DECLARE me uuid; BEGIN"
                + " FOR i IN 1..n LOOP me := gen_random_uuid();" + cycle("'a'") + " END LOOP; END $$");
        long before = Long.parseLong(fixture.query(SIZE));
        double first = micros(CYCLES / 4);
        micros(CYCLES / 2);
        double last = micros(CYCLES / 4);
        long size = Long.parseLong(fixture.query(SIZE));

        System.out.printf(
                Locale.ROOT,
                "After %d cycles the table and its index have %d bytes; a cycle took %.0f µs at first, and %.0f at the end%n",
                CYCLES,
                size,
                first,
                last);
        assertThat(size - before).isLessThan(200_000);
    }

    /** Returns the client's own statements, each in a separate transaction. */
    private static String cycle(String name) {
        return "EXECUTE $sql$" + LockCalls.TAKE + "$sql$ USING " + name
                + ", me, 30000::bigint, 0::bigint, '', 0::bigint; COMMIT;" + "EXECUTE $sql$" + LockCalls.FREE
                + "$sql$ USING " + name + ", me; COMMIT;";
    }

    private double micros(int cycles) {
        long start = System.nanoTime();
        for (int done = 0; done < cycles; done += CYCLES_PER_CALL) {
            fixture.execute("CALL cycles(" + CYCLES_PER_CALL + ")");
        }
        return (System.nanoTime() - start) / 1e3 / cycles;
    }
}
