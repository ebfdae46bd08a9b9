package largeobjects;

import io.reactivelock.spring.Locked;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import jakarta.persistence.Lob;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import shop.Scenario;
import shop.Site;

/** An entity has a large object, which PostgreSQL can read only inside a transaction. */
@SpringBootApplication
class LargeObjects implements Scenario {
    @Override
    public void play(Site site) throws Exception {
        site.database().execute("""
                CREATE TABLE article (id int PRIMARY KEY, body oid);
                INSERT INTO article VALUES (1, lo_from_bytea(0, 'Hello'));
                """);
        site.start();
        site.post("/articles/1/words/dear", "200 Hello dear");
        site.post("/articles/1/words/reader", "200 Hello dear reader");
    }
}

@Entity
class Article {
    @Id
    public int id;

    @Lob
    String body;
}

@Service
@Transactional
class Articles {
    private final EntityManager entities;

    Articles(EntityManager entities) {
        this.entities = entities;
    }

    public Article find(int id) {
        return entities.find(Article.class, id);
    }

    @Locked("article:#{#article.id}")
    public String append(Article article, String word) {
        return article.body += " " + word;
    }
}

@RestController
record ArticleController(Articles articles) {
    @PostMapping("/articles/{id}/words/{word}")
    String append(@PathVariable int id, @PathVariable String word) {
        return articles.append(articles.find(id), word);
    }
}
