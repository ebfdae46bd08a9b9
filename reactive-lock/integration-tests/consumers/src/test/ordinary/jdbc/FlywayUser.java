package flywayuser;

import io.reactivelock.spring.Locked;
import java.sql.SQLException;
import java.sql.Statement;
import org.flywaydb.core.api.migration.BaseJavaMigration;
import org.flywaydb.core.api.migration.Context;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import shop.Database;
import shop.Scenario;
import shop.Site;

/** Only Flyway's user may create tables. The application's user may read and write them. */
@SpringBootApplication
class FlywayUser implements Scenario {
    @Override
    public void play(Site site) throws Exception {
        String user = site.database().newUser("app");
        site.database().execute("ALTER DEFAULT PRIVILEGES GRANT SELECT, INSERT, UPDATE, DELETE ON TABLES TO " + user);
        site.start(
                "spring.flyway.enabled=true",
                "spring.flyway.user=" + site.database().owner(),
                "spring.flyway.password=" + Database.PASSWORD,
                "spring.datasource.username=" + user);
        site.post("/sales", "200 9");
    }
}

@Component
class V1__Items extends BaseJavaMigration {
    @Override
    public void migrate(Context context) throws SQLException {
        try (Statement statement = context.getConnection().createStatement()) {
            statement.execute("CREATE TABLE item AS SELECT 10 AS units");
        }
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
