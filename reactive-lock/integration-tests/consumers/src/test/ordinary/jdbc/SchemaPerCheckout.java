package schemapercheckout;

import io.reactivelock.spring.Locked;
import jakarta.annotation.PostConstruct;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import shop.Scenario;
import shop.Site;

/** The application sets the tenant's schema at each checkout, also at startup, and therefore never resets it. */
@SpringBootApplication
class SchemaPerCheckout implements Scenario {
    @Override
    public void play(Site site) throws Exception {
        site.database().execute("""
                CREATE SCHEMA acme;
                CREATE SCHEMA beta;
                CREATE TABLE acme.item AS SELECT 10 AS units;
                CREATE TABLE beta.item AS SELECT 20 AS units;
                """);
        site.start();
        site.post("/acme/sales", "200 9");
        site.post("/beta/sales", "200 19");
    }
}

@RestController
class Sales {
    private final DataSource pool;

    Sales(DataSource pool) {
        this.pool = pool;
    }

    @PostConstruct
    void checkTenants() throws SQLException {
        query("acme", "SELECT units FROM item");
        query("beta", "SELECT units FROM item");
    }

    @PostMapping("/{tenant}/sales")
    @Locked("item:#{#tenant}")
    int sell(@PathVariable String tenant) throws SQLException {
        return query(tenant, "UPDATE item SET units = units - 1 RETURNING units");
    }

    private int query(String tenant, String sql) throws SQLException {
        try (Connection connection = pool.getConnection()) {
            connection.setSchema(tenant);
            return JdbcClient.create(new SingleConnectionDataSource(connection, true))
                    .sql(sql)
                    .query(int.class)
                    .single();
        }
    }
}
