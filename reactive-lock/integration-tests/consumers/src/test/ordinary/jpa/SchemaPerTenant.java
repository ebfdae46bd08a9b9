package schemapertenant;

import io.reactivelock.spring.Locked;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import shop.Scenario;
import shop.Site;

/** Each transaction selects its tenant's schema. The default schema has a row with the same ID. */
@SpringBootApplication
class SchemaPerTenant implements Scenario {
    @Override
    public void play(Site site) throws Exception {
        site.database().execute("""
                CREATE TABLE account (id int PRIMARY KEY, owner text, cents int);
                CREATE SCHEMA acme;
                CREATE TABLE acme.account (LIKE account INCLUDING ALL);
                CREATE TABLE acme.invoice (recipient text);
                INSERT INTO account VALUES (1, 'Demo', 9000);
                INSERT INTO acme.account VALUES (1, 'Ann', 100);
                """);
        site.start();
        site.post("/acme/accounts/1/invoices", "200 Ann");
        site.post("/acme/accounts/1/deposits", "200 Ann has 105");
        site.post("/public/accounts/1/deposits", "200 Demo has 9005");
    }
}

@Entity
class Account {
    @Id
    public int id;

    String owner;
    int cents;
}

@Service
@Transactional
class Accounts {
    private final EntityManager entities;
    private final JdbcClient sql;

    Accounts(EntityManager entities, JdbcClient sql) {
        this.entities = entities;
        this.sql = sql;
    }

    public Account find(String tenant, int id) {
        select(tenant);
        return entities.find(Account.class, id);
    }

    @Locked("account:#{#tenant}:#{#id}")
    public int deposit(String tenant, int id) {
        return find(tenant, id).cents += 5;
    }

    @Locked("account:#{#tenant}:#{#account.id}")
    public String invoice(String tenant, Account account) {
        select(tenant);
        sql.sql("INSERT INTO invoice VALUES (?)").param(account.owner).update();
        return account.owner;
    }

    private void select(String tenant) {
        sql.sql("SELECT set_config('search_path', ?, true)").param(tenant).query().singleValue();
    }
}

@RestController
record AccountController(Accounts accounts) {
    @PostMapping("/{tenant}/accounts/{id}/deposits")
    String deposit(@PathVariable String tenant, @PathVariable int id) {
        return accounts.find(tenant, id).owner + " has " + accounts.deposit(tenant, id);
    }

    @PostMapping("/{tenant}/accounts/{id}/invoices")
    String invoice(@PathVariable String tenant, @PathVariable int id) {
        return accounts.invoice(tenant, accounts.find(tenant, id));
    }
}
