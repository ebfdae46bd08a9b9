package beannames;

import io.reactivelock.spring.Locked;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import shop.Scenario;
import shop.Site;

/** A shop for door locks, whose beans have names that a lock library could also choose. */
@SpringBootApplication
class BeanNames implements Scenario {
    @Override
    public void play(Site site) throws Exception {
        site.database().execute("CREATE TABLE item AS SELECT 10 AS units");
        site.start();
        site.post("/sales", "200 9");
    }

    @Bean
    DoorService lockClient() {
        return new DoorService();
    }

    @Bean
    DoorService lockBackend() {
        return new DoorService();
    }

    @Bean
    DoorService lockProfiles() {
        return new DoorService();
    }

    @Bean
    DoorService lockMetrics() {
        return new DoorService();
    }
}

record DoorService() {}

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
