package router;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.spring.Locked;
import java.util.Map;
import javax.sql.DataSource;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import shop.Scenario;
import shop.Site;

/** Each tenant has a database. The router reads a scoped value, which is bound only during a request. */
@SpringBootApplication
class Router implements Scenario {
    @Override
    public void play(Site site) throws Exception {
        site.database("acme").execute("CREATE TABLE item AS SELECT 10 AS units");
        site.database("beta").execute("CREATE TABLE item AS SELECT 20 AS units");
        site.start(
                "urls.default=" + site.database().url(),
                "urls.acme=" + site.database("acme").url(),
                "urls.beta=" + site.database("beta").url());
        site.post("/acme/sales", "200 9");
        site.post("/beta/sales", "200 19");
        site.post("/acme/sales", "200 8");
    }

    @Bean
    DataSource dataSource(Environment settings) {
        AbstractRoutingDataSource router = new AbstractRoutingDataSource() {
            @Override
            protected Object determineCurrentLookupKey() {
                return SalesController.TENANT.get();
            }
        };
        router.setDefaultTargetDataSource(pool(settings, "default"));
        router.setTargetDataSources(Map.of("acme", pool(settings, "acme"), "beta", pool(settings, "beta")));
        return router;
    }

    private static DataSource pool(Environment settings, String tenant) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(settings.getRequiredProperty("urls." + tenant));
        pool.setMinimumIdle(1);
        return pool;
    }
}

@Service
class Sales {
    private final JdbcClient sql;

    Sales(JdbcClient sql) {
        this.sql = sql;
    }

    @Locked("item:#{#tenant}")
    @Transactional
    int sell(String tenant) {
        return sql.sql("UPDATE item SET units = units - 1 RETURNING units").query(int.class).single();
    }
}

@RestController
record SalesController(Sales sales) {
    static final ScopedValue<String> TENANT = ScopedValue.newInstance();

    @PostMapping("/{tenant}/sales")
    int sell(@PathVariable String tenant) {
        return ScopedValue.where(TENANT, tenant).call(() -> sales.sell(tenant));
    }
}
