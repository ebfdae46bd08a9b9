package io.reactivelock.speed.sale;

import io.reactivelock.speed.harness.BenchmarkException;
import io.reactivelock.testservers.RedisServer;
import java.util.List;
import java.util.logging.LogManager;

/**
 * A program that runs the sales of each form while {@code benchmarks/speed/instructions} counts PostgreSQL's
 * instructions. Before and after the measured sales, each session logs its memory contexts, where callgrind writes its
 * count. For each form, the program prints the number of sales, the process ids of the sessions, and the title.
 */
public final class CountedSales {
    /** Long enough that the drivers have prepared their statements, and the server has chosen its generic plans. */
    private static final int WARM_UP = 50;

    private static final int SALES = 200;

    private CountedSales() {}

    /**
     * Runs the sales.
     *
     * @param args the R2DBC URL of an empty PostgreSQL, version 14 or newer
     */
    public static void main(String[] args) {
        LogManager.getLogManager().reset();
        try (RedisServer redis = RedisServer.start()) {
            Servers servers = new Servers(args[0], redis.uri());
            Items.createSchema(servers);
            for (SaleForm form : SaleForm.values()) {
                measure(form, servers);
            }
        }
    }

    private static void measure(SaleForm form, Servers servers) {
        // The free space in a row's page decides how many old versions each statement visits.
        servers.jdbc().execute("TRUNCATE item");
        try (Shop shop = new Shop(form, servers)) {
            shop.sellInSequence(WARM_UP);
            List<Integer> sessions = markSessions(servers);
            shop.sellInSequence(SALES);
            if (!markSessions(servers).equals(sessions)) {
                throw new BenchmarkException(form + " opened or closed a connection during the count.");
            }
            System.out.println("measured " + SALES + " " + sessions + " " + form.title());
        }
    }

    private static List<Integer> markSessions(Servers servers) {
        return servers.jdbc()
                .query(
                        "SELECT pid, pg_log_backend_memory_contexts(pid) " + SaleCounts.OTHER_SESSIONS + " ORDER BY 1",
                        (row, index) -> row.getInt(1));
    }
}
