package shop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quarkus.test.common.QuarkusTestResource;
import io.quarkus.test.junit.QuarkusTest;
import io.quarkus.vertx.VertxContextSupport;
import io.reactivelock.quarkustests.ShopServers;
import io.vertx.mutiny.sqlclient.Pool;
import io.vertx.mutiny.sqlclient.Row;
import io.vertx.mutiny.sqlclient.RowSet;
import jakarta.inject.Inject;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** On PostgreSQL, only the method's own commit waits for the disk. */
@QuarkusTest
@QuarkusTestResource(ShopServers.class)
class AdvanceTest {
    /** The first sale inserts the fence, and the second one updates it. */
    private static final int SALES = 2;

    @Inject
    Pool pool;

    @Inject
    SaleResource shop;

    @Test
    void advancesWithoutWaitingForTheDisk() throws Throwable {
        query("""
                INSERT INTO item (sku, sold) VALUES ('quince', 0);
                CREATE TABLE written (relation name, setting text);
                CREATE FUNCTION record_write() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                    INSERT INTO written VALUES (TG_TABLE_NAME, current_setting('synchronous_commit'));
                    RETURN NULL;
                END $$;
                CREATE TRIGGER record AFTER INSERT OR UPDATE ON fencing_guard
                    FOR EACH ROW WHEN (NEW.resource = 'item:quince') EXECUTE FUNCTION record_write();
                CREATE TRIGGER record AFTER UPDATE ON item
                    FOR EACH ROW WHEN (NEW.sku = 'quince') EXECUTE FUNCTION record_write()""");
        try {
            for (int i = 0; i < SALES; i++) {
                VertxContextSupport.subscribeAndAwait(() -> shop.sell("quince"));
            }

            assertThat(query("SELECT relation || ' ' || setting FROM written"))
                    .extracting(row -> row.getString(0))
                    .containsExactlyInAnyOrder("fencing_guard off", "item on", "fencing_guard off", "item on");
        } finally {
            query("DROP FUNCTION record_write CASCADE; DROP TABLE written");
        }
    }

    private RowSet<Row> query(String sql) {
        return pool.query(sql).execute().await().atMost(Duration.ofMinutes(2));
    }
}
