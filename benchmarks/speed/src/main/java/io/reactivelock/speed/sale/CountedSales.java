package io.reactivelock.speed.sale;

import io.reactivelock.speed.harness.BenchmarkException;
import io.reactivelock.testservers.RedisServer;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import java.util.logging.LogManager;
import java.util.stream.Stream;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * A program that runs the sales of each form while {@code benchmarks/speed/instructions} counts the database's
 * instructions. Before and after the measured sales, it sets a mark, where callgrind writes its count: each session of
 * PostgreSQL logs its memory contexts, and MySQL lists its privileges. For each form, the program prints the number of
 * sales, the ids of the sessions, and the titles of the form and its baseline. It then repeats this with a
 * new lock name for each sale.
 */
public final class CountedSales {
    /** Long enough that the drivers have prepared their statements, and the server has chosen its generic plans. */
    private static final int WARM_UP = 3 * Items.COUNT;

    private static final int SALES = 10 * Items.COUNT;

    /** InnoDB changes its rows in place, so its count varies less from sale to sale. */
    private static final int SALES_ON_MYSQL = 3 * Items.COUNT;

    private CountedSales() {}

    /**
     * Runs the sales.
     *
     * @param args the name of a {@link Product}, the R2DBC URL of an empty database, and optionally the names of some
     *     forms; PostgreSQL must have version 14 or newer
     */
    public static void main(String[] args) {
        LogManager.getLogManager().reset();
        Product product = Product.valueOf(args[0]);
        List<SaleForm> named =
                Arrays.stream(args).skip(2).map(SaleForm::valueOf).toList();
        try (RedisServer redis = RedisServer.start()) {
            Servers servers = new Servers(product, args[1], redis.uri());
            Items.createSchema(servers);
            List<SaleForm> forms = SaleForm.withBaselines(named.isEmpty() ? defaultForms(product) : named);
            // One connection prepares and marks all counts, because a login is slow, and MySQL's count would include
            // it.
            try (SingleConnectionDataSource connection = new SingleConnectionDataSource(servers.jdbcUrl(), true)) {
                JdbcTemplate admin = new JdbcTemplate(connection);
                forms.forEach(form -> measure(form, Load.IN_TURN, servers, admin));
                // New names come last, because they grow the tables. A baseline's database never sees a lock name.
                forms.stream()
                        .filter(form -> form != form.baseline() && form.bears(Load.NEW_NAMES_IN_TURN))
                        .forEach(form -> measure(form, Load.NEW_NAMES_IN_TURN, servers, admin));
            }
        }
    }

    private static List<SaleForm> defaultForms(Product product) {
        return product == Product.POSTGRESQL
                ? Stream.concat(product.forms().stream(), Stream.of(SaleForm.STARTER))
                        .toList()
                : product.forms();
    }

    private static void measure(SaleForm form, Load load, Servers servers, JdbcTemplate admin) {
        boolean isPostgres = servers.product() == Product.POSTGRESQL;
        int sales = isPostgres ? SALES : SALES_ON_MYSQL;
        Supplier<List<Integer>> mark = () -> isPostgres ? markSessions(admin) : markServer(admin);
        if (isPostgres) {
            // The free space in a row's page decides how many old versions each statement visits.
            admin.execute(Items.WITHOUT_TRIGGERS + "TRUNCATE item, fencing_guard");
        }
        try (Shop shop = new Shop(form, servers, new Items(admin, form.table()))) {
            shop.sell(load, WARM_UP);
            List<Integer> sessions = mark.get();
            shop.sell(load, sales);
            if (!mark.get().equals(sessions)) {
                throw new BenchmarkException(form + " opened or closed a connection during the count.");
            }
            String title = form.title() + (load == Load.NEW_NAMES_IN_TURN ? ", new names" : "");
            System.out.println("measured " + sales + " " + sessions + " " + title + " / "
                    + form.baseline().title());
        }
    }

    /** Two marks keep the query for the sessions out of the count. */
    private static List<Integer> markServer(JdbcTemplate marker) {
        marker.execute("SHOW PRIVILEGES");
        List<Integer> sessions =
                marker.query("SELECT ID FROM information_schema.PROCESSLIST ORDER BY 1", (row, index) -> row.getInt(1));
        marker.execute("SHOW PRIVILEGES");
        return sessions;
    }

    private static List<Integer> markSessions(JdbcTemplate marker) {
        return marker.query(
                "SELECT pid, pg_log_backend_memory_contexts(pid) " + SaleCounts.OTHER_SESSIONS + " ORDER BY 1",
                (row, index) -> row.getInt(1));
    }
}
