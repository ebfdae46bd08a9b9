package io.reactivelock.spring.shapes;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.r2dbc.pool.ConnectionPool;
import io.reactivelock.spring.shapes.TwoPools.Api;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.r2dbc.core.DatabaseClient;

/** An application on either API, for the tests that apply to both. */
final class Shops implements AutoCloseable {
    final JdbcShop jdbc = new JdbcShop();
    final R2dbcShop r2dbc = new R2dbcShop();

    /** Starts with the locks in the database. */
    void start(Api api, Site site, Consumer<GenericApplicationContext> others, String... properties) {
        if (api == Api.JDBC) {
            jdbc.start(others.andThen(beans -> JdbcShop.primary(beans, () -> jdbc.pool(site))), properties);
        } else {
            r2dbc.start(
                    others.andThen(beans -> R2dbcShop.primary(beans, () -> r2dbc.pool(site))),
                    storeOf(site, properties));
        }
    }

    /** Starts on a pool whose only connection has run a statement for an earlier borrower. */
    void startAfter(Api api, Site site, String sql, String... properties) {
        if (api == Api.JDBC) {
            HikariDataSource pool = jdbc.pool(site);
            pool.setMaximumPoolSize(1);
            new JdbcTemplate(pool).execute(sql);
            jdbc.start(pool, properties);
        } else {
            ConnectionPool pool = r2dbc.pool(R2dbcShop.driver(site), 1);
            DatabaseClient.create(pool).sql(sql).then().block(PATIENCE);
            r2dbc.start(beans -> R2dbcShop.primary(beans, () -> pool), storeOf(site, properties));
        }
    }

    private static String[] storeOf(Site site, String... properties) {
        return Stream.concat(Stream.of("spring.r2dbc.url=" + site.r2dbcUrl()), Stream.of(properties))
                .toArray(String[]::new);
    }

    /** Runs a statement under the lock of an item. */
    void locked(Api api, String sku, String sql) {
        if (api == Api.JDBC) {
            jdbc.sales().locked(sku, () -> jdbc.sql().execute(sql));
        } else {
            r2dbc.sales().locked(sku, r2dbc.execute(sql)).block(PATIENCE);
        }
    }

    /** Sells an item from a table, and checks that the database's default schema has its lock and its fence. */
    void assertSellsFenced(Api api, Site site, String table) {
        String sku = Site.newSku();
        locked(api, sku, "INSERT INTO " + table + " VALUES ('" + sku + "', 1)");

        assertThat(site.sold(table, sku)).isOne();
        assertThat(site.number("SELECT count(*) FROM fencing_guard WHERE resource = 'item:" + sku + "'"))
                .isOne();
        assertThat(site.number("SELECT count(*) FROM reactive_lock WHERE name = 'item:" + sku + "'"))
                .isOne();
    }

    @Override
    public void close() {
        jdbc.close();
        r2dbc.close();
    }
}
