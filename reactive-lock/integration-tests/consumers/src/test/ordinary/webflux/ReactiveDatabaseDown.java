package reactivedatabasedown;

import io.reactivelock.spring.Locked;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import reactor.core.publisher.Mono;
import shop.Outage;
import shop.Scenario;
import shop.Site;

/** The application starts while its database is down, and uses it later. */
@SpringBootApplication
class ReactiveDatabaseDown implements Scenario {
    @Override
    public void play(Site site) throws Exception {
        site.database().execute("CREATE TABLE item AS SELECT 10 AS units");
        Outage outage = new Outage(site.database());
        site.start("spring.r2dbc.url=r2dbc:" + outage.address());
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
    private final DatabaseClient sql;

    Sales(DatabaseClient sql) {
        this.sql = sql;
    }

    @PostMapping("/sales")
    @Locked("item")
    @Transactional
    Mono<Integer> sell() {
        return sql.sql("UPDATE item SET units = units - 1 RETURNING units").mapValue(Integer.class).one();
    }
}
