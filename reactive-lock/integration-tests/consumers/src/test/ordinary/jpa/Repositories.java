package repositories;

import io.reactivelock.spring.Locked;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Version;
import java.util.ArrayList;
import java.util.List;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.data.jpa.repository.JpaRepository;
import org.springframework.http.ResponseEntity;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import shop.Scenario;
import shop.Site;

/** A Spring Data repository, a version, a lazy collection, and a call that rolls back. */
@SpringBootApplication
class Repositories implements Scenario {
    @Override
    public void play(Site site) throws Exception {
        site.database().execute("""
                CREATE TABLE cart (id int PRIMARY KEY, version int);
                CREATE TABLE cart_items (cart_id int REFERENCES cart, items text);
                INSERT INTO cart VALUES (1, 0);
                """);
        site.start();
        site.post("/carts/1/items/apple", "200 1");
        site.post("/carts/1/items/pear", "200 2");
        site.post("/carts/1/items/plum", "422 The cart is full.");
    }
}

@Entity
class Cart {
    @Id
    int id;

    @Version
    int version;

    @ElementCollection
    List<String> items = new ArrayList<>();
}

interface Carts extends JpaRepository<Cart, Integer> {}

@RestController
class CartController {
    private final Carts carts;

    CartController(Carts carts) {
        this.carts = carts;
    }

    @PostMapping("/carts/{id}/items/{item}")
    @Locked("cart:#{#id}")
    @Transactional
    int add(@PathVariable int id, @PathVariable String item) {
        Cart cart = carts.findById(id).orElseThrow();
        cart.items.add(item);
        if (carts.saveAndFlush(cart).items.size() > 2) {
            throw new IndexOutOfBoundsException("The cart is full.");
        }
        return cart.items.size();
    }

    @ExceptionHandler
    ResponseEntity<String> refuse(IndexOutOfBoundsException e) {
        return ResponseEntity.unprocessableContent().body(e.getMessage());
    }
}
