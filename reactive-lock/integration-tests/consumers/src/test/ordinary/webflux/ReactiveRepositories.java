package reactiverepositories;

import io.reactivelock.spring.Locked;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.data.annotation.Id;
import org.springframework.data.r2dbc.repository.R2dbcRepository;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import reactor.core.publisher.Mono;
import shop.Scenario;
import shop.Site;

/** The shop of the README. */
@SpringBootApplication
class ReactiveRepositories implements Scenario {
    @Override
    public void play(Site site) throws Exception {
        site.database().execute("""
                CREATE TABLE item (sku text PRIMARY KEY, units int NOT NULL);
                INSERT INTO item VALUES ('apple', 1);
                """);
        site.start();
        site.post("/sales/apple", "200 {\"sku\":\"apple\",\"units\":0}");
        site.post("/sales/apple", "200 ");
    }
}

record Item(@Id String sku, int units) {}

interface Shelf extends R2dbcRepository<Item, String> {}

@RestController
class Sales {
    private final Shelf shelf;

    Sales(Shelf shelf) {
        this.shelf = shelf;
    }

    @PostMapping("/sales/{sku}")
    @Locked("item:#{#sku}")
    @Transactional
    Mono<Item> sell(@PathVariable String sku) {
        return shelf.findById(sku)
                .filter(item -> item.units() > 0)
                .flatMap(item -> shelf.save(new Item(sku, item.units() - 1)));
    }
}
