package shop.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.post;
import static org.springframework.test.web.servlet.result.MockMvcResultMatchers.content;

import io.reactivelock.blocking.HeldLock;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.test.AutoConfigureReactiveLock;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.data.jpa.test.autoconfigure.DataJpaTest;
import org.springframework.boot.jdbc.test.autoconfigure.JdbcTest;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.webmvc.test.autoconfigure.WebMvcTest;
import org.springframework.context.annotation.Import;
import org.springframework.stereotype.Service;
import org.springframework.test.web.servlet.MockMvc;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** The usual tests of an application on JPA call its locked methods, on H2. */
class JdbcSlicesTest {
    @Nested
    @DataJpaTest
    @AutoConfigureReactiveLock
    @Import(Checkout.class)
    class Jpa {
        @Test
        void sellsAnEntityOfTheTest(@Autowired Checkout checkout, @Autowired EntityManager entities) {
            Article article = new Article();
            entities.persist(article);

            assertThat(checkout.sell(article)).isEqualTo("item:apple");

            entities.flush();
            entities.clear();
            assertThat(entities.find(Article.class, "apple").sold).isOne();
        }
    }

    @Nested
    @JdbcTest
    @AutoConfigureReactiveLock
    @Import(Checkout.class)
    class Jdbc {
        @Test
        void takesTheLock(@Autowired Checkout checkout) {
            assertThat(checkout.sell(new Article())).isEqualTo("item:apple");
        }
    }

    @Nested
    @WebMvcTest
    @AutoConfigureReactiveLock
    @Import(Checkout.class)
    class Web {
        @Test
        void takesTheLock(@Autowired MockMvc web) throws Exception {
            web.perform(post("/sales")).andExpect(content().string("item:apple"));
        }
    }

    @Nested
    @SpringBootTest(properties = "reactive-lock.store=memory")
    @Transactional
    class Whole {
        @Test
        void takesTheLock(@Autowired Checkout checkout) {
            assertThat(checkout.sell(new Article())).isEqualTo("item:apple");
        }
    }
}

@SpringBootApplication
class Shop {}

@Entity
class Article {
    @Id String sku = "apple";
    int sold;
}

@Service
class Checkout {
    @Locked("item:apple")
    @Transactional
    String sell(Article article) {
        article.sold++;
        return HeldLock.current().orElseThrow().name();
    }
}

@RestController
record Counter(Checkout checkout) {
    @PostMapping("/sales")
    String sell() {
        return checkout.sell(new Article());
    }
}
