package rowsecurity;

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

/** A policy shows only the rows of the tenant that the transaction has selected. */
@SpringBootApplication
class RowSecurity implements Scenario {
    @Override
    public void play(Site site) throws Exception {
        site.database().execute("""
                CREATE TABLE ticket (id int PRIMARY KEY, tenant int, scans int);
                INSERT INTO ticket VALUES (1, 7, 0), (2, 8, 0);
                ALTER TABLE ticket ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
                CREATE POLICY own ON ticket USING (tenant = current_setting('app.tenant')::int);
                """);
        site.start();
        site.post("/7/tickets/1/scans", "200 1");
        site.post("/7/tickets/1/scans", "200 2");
        site.post("/7/tickets/2/scans", "200 unknown");
    }
}

@Entity
class Ticket {
    @Id
    public int id;

    int scans;
}

@Service
@Transactional
class Tickets {
    private final EntityManager entities;
    private final JdbcClient sql;

    Tickets(EntityManager entities, JdbcClient sql) {
        this.entities = entities;
        this.sql = sql;
    }

    public Ticket find(String tenant, int id) {
        select(tenant);
        return entities.find(Ticket.class, id);
    }

    @Locked("ticket:#{#ticket.id}")
    public int scan(String tenant, Ticket ticket) {
        select(tenant);
        return ++ticket.scans;
    }

    private void select(String tenant) {
        sql.sql("SELECT set_config('app.tenant', ?, true)").param(tenant).query().singleValue();
    }
}

@RestController
record TicketController(Tickets tickets) {
    @PostMapping("/{tenant}/tickets/{id}/scans")
    String scan(@PathVariable String tenant, @PathVariable int id) {
        Ticket ticket = tickets.find(tenant, id);
        return ticket == null ? "unknown" : String.valueOf(tickets.scan(tenant, ticket));
    }
}
