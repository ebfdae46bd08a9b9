package databasedown;

import io.reactivelock.spring.Locked;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import shop.Outage;
import shop.Scenario;
import shop.Site;

/** The application starts on DBCP while its database is down, and uses it later. */
@SpringBootApplication
class DatabaseDown implements Scenario {
    @Override
    public void play(Site site) throws Exception {
        site.database().execute("CREATE TABLE item AS SELECT 10 AS units");
        Outage outage = new Outage(site.database());
        site.start(
                "spring.datasource.url=jdbc:" + outage.address(),
                "spring.datasource.type=org.apache.commons.dbcp2.BasicDataSource");
        site.post("/pings", "200 up");
        outage.end();
        site.post("/sales", "200 9");
    }
}

@RestController
class Status {
    @PostMapping("/pings")
    String ping() {
        return "up";
    }
}

@RestController
class Sales {
    private final JdbcClient sql;

    Sales(JdbcClient sql) {
        this.sql = sql;
    }

    @PostMapping("/sales")
    @Locked("item")
    @Transactional
    int sell() {
        return sql.sql("UPDATE item SET units = units - 1 RETURNING units").query(int.class).single();
    }
}
