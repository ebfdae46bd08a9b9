package differingcontrol;

import io.reactivelock.spring.Locked;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.util.ClassUtils;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import shop.Scenario;
import shop.Site;

/** A control whose response, row and bean depend on Reactor, which only the starter's dependencies bring. */
@SpringBootApplication
class DifferingControl implements Scenario {
    private static final boolean HAS_REACTOR = ClassUtils.isPresent("reactor.core.publisher.Mono", null);

    @Override
    public void play(Site site) throws Exception {
        site.database().execute("CREATE TABLE item AS SELECT " + (HAS_REACTOR ? 20 : 10) + " AS units");
        site.start();
        site.post("/sales", "200 9");
    }

    @Bean
    Object setting() {
        return HAS_REACTOR ? "text" : 1;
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
