package io.reactivelock.generated.connections;

import io.reactivelock.generated.Pair;
import io.reactivelock.generated.Server;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.PostgresExtension;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The TCK of R2DBC on the fenced connections of each driver. */
@Tag("nightly")
class R2dbcTckTest {
    @Nested
    class OnPostgres extends R2dbcTck {
        @RegisterExtension
        static final PostgresExtension SERVER = new PostgresExtension();

        OnPostgres() {
            super(new Pair(Server.POSTGRESQL, "r2dbc-postgresql"));
        }
    }

    @Nested
    class OnMariaDb extends R2dbcTck {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MARIADB);

        OnMariaDb() {
            super(new Pair(Server.MARIADB, "r2dbc-mariadb"));
        }
    }

    @Nested
    class OnMySql extends R2dbcTck {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MYSQL);

        OnMySql() {
            super(new Pair(Server.MYSQL, "r2dbc-mysql"));
        }
    }
}
