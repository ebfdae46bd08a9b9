package io.reactivelock.speed.sale;

import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.mysql.MySqlLockBackend;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.speed.subject.JdbcRivals;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.GeneratedKeyHolder;

/** Rows of an {@link ItemTable} that only one shop sells, so that shops share no lock and no fence. */
final class Items {
    static final int COUNT = 16;

    /** Lets the following statements of a PostgreSQL superuser pass the guard's triggers. */
    static final String WITHOUT_TRIGGERS = "SET session_replication_role = replica; ";

    private static final long INITIAL_STOCK = 1_000_000_000;
    private static final long NAMES_PER_SHOP = 100_000_000;

    private final AtomicLong newNames = new AtomicLong();
    private final JdbcTemplate jdbc;
    private final ItemTable table;
    private final List<Integer> ids;

    /** Inserts new rows. */
    Items(Servers servers, ItemTable table) {
        this(servers.jdbc(), table);
    }

    Items(JdbcTemplate jdbc, ItemTable table) {
        this.jdbc = jdbc;
        this.table = table;
        int first = newShop(jdbc) * COUNT;
        this.ids = IntStream.range(first, first + COUNT).boxed().toList();
        String rows =
                ids.stream().map(id -> "(" + id + ", " + INITIAL_STOCK + ")").collect(Collectors.joining(", "));
        String insert = "INSERT INTO " + table.sqlName() + " VALUES " + rows;
        jdbc.execute(table == ItemTable.ENFORCED ? WITHOUT_TRIGGERS + insert : insert);
    }

    /** The database numbers the shops, because they open in several JVMs and on two tables. */
    private static int newShop(JdbcTemplate jdbc) {
        GeneratedKeyHolder number = new GeneratedKeyHolder();
        jdbc.update(
                connection -> connection.prepareStatement("INSERT INTO shop VALUES (DEFAULT)", new String[] {"id"}),
                number);
        return Objects.requireNonNull(number.getKey()).intValue();
    }

    /** Creates the tables for the items, the fences and the locks. */
    static void createSchema(Servers servers) {
        ConnectionFactory connections = ConnectionFactories.get(servers.database());
        R2dbcFencingGuard guard = servers.product().guard(connections);
        guard.createSchema().block();
        List<String> tables = new ArrayList<>(
                List.of("CREATE TABLE shop (id serial PRIMARY KEY)", ItemTable.PLAIN.definition(), JdbcSale.OWN_FENCE));
        tables.addAll(servers.product() == Product.POSTGRESQL ? JdbcRivals.POSTGRES_TABLES : JdbcRivals.MYSQL_TABLES);
        servers.jdbc().batchUpdate(tables.toArray(String[]::new));
        if (servers.product() == Product.POSTGRESQL) {
            servers.jdbc().execute(ItemTable.ENFORCED.definition());
            guard.enforce(ItemTable.ENFORCED.sqlName(), "'item:' || id").block();
            PostgresLockBackend.create(connections)
                    .replyTimeout(Servers.REPLY_TIMEOUT)
                    .createSchema()
                    .block();
        } else {
            MySqlLockBackend.create(connections)
                    .replyTimeout(Servers.REPLY_TIMEOUT)
                    .createSchema()
                    .block();
        }
    }

    /** Returns an order for an item, with a lock name that no shop has used before. */
    Order withNewName(int item) {
        return new Order(item, ids.get(0) * NAMES_PER_SHOP + newNames.incrementAndGet());
    }

    List<Integer> ids() {
        return ids;
    }

    long storedSales() {
        return Objects.requireNonNull(jdbc.queryForObject(
                "SELECT sum(? - stock) FROM " + table.sqlName() + " WHERE id BETWEEN ? AND ?",
                Long.class,
                INITIAL_STOCK,
                ids.get(0),
                ids.get(COUNT - 1)));
    }
}
