package cacheprovider;

import io.reactivelock.spring.Locked;
import java.util.concurrent.atomic.AtomicInteger;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.stereotype.Service;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import reactor.core.publisher.Mono;
import shop.Scenario;
import shop.Site;

/** Boot chooses Caffeine from the class path. The cached record is not serializable, as Redis would require. */
@SpringBootApplication
@EnableCaching
class CacheProvider implements Scenario {
    @Override
    public void play(Site site) throws Exception {
        site.database().execute("CREATE TABLE sale (cents int)");
        site.start();
        site.post("/sales/apple", "200 100");
        site.post("/sales/apple", "200 100");
    }
}

record Price(int cents) {}

@Service
class Prices {
    private final AtomicInteger quotes = new AtomicInteger();

    @Cacheable("prices")
    public Price quote(String sku) {
        return new Price(100 * quotes.incrementAndGet());
    }
}

@RestController
class Sales {
    private final Prices prices;
    private final DatabaseClient sql;

    Sales(Prices prices, DatabaseClient sql) {
        this.prices = prices;
        this.sql = sql;
    }

    @PostMapping("/sales/{sku}")
    @Locked("item:#{#sku}")
    Mono<Integer> sell(@PathVariable String sku) {
        int cents = prices.quote(sku).cents();
        return sql.sql("INSERT INTO sale VALUES (:cents)").bind("cents", cents).then().thenReturn(cents);
    }
}
