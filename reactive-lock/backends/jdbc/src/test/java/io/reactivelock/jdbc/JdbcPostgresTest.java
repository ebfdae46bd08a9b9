package io.reactivelock.jdbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.util.Credentials;
import io.reactivelock.LockBackendException;
import io.reactivelock.testservers.PostgresServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("full")
@Tag("delayed")
class JdbcPostgresTest extends AllContracts {
    @Override
    Store newStore() {
        return Store.of(PostgresServer.shared());
    }

    @Test
    void runsWithoutAnR2dbcDriver() {
        assertThatThrownBy(() -> Class.forName("io.r2dbc.postgresql.api.PostgresqlConnection"))
                .isInstanceOf(ClassNotFoundException.class);
    }

    @Test
    void findsTheTablesInTheSchemaOfThePool() {
        HikariDataSource pool = withoutSchema();
        pool.setSchema(store.query("SELECT current_schema()"));

        acquiresRenewsAndReleases(store.backend(pool));
    }

    @Test
    void runsTheInitialStatementOfThePool() {
        HikariDataSource pool = withoutSchema();
        pool.setConnectionInitSql("SET search_path = " + store.query("SELECT current_schema()"));

        acquiresRenewsAndReleases(store.backend(pool));
    }

    @Test
    void asksTheCredentialsProviderOfThePool() {
        HikariDataSource pool = store.pool();
        Credentials valid = pool.getCredentials();
        pool.setUsername("nobody");
        pool.setCredentialsProvider(() -> valid);

        acquiresRenewsAndReleases(store.backend(pool));
    }

    @Test
    void reportsMissingTablesAsPermanent() {
        JdbcLockBackend backend = store.backend(withoutSchema());

        assertThatThrownBy(() -> backend.tryAcquire(command("a")).block(PATIENCE))
                .hasMessageContaining("run createSchema()")
                .isInstanceOfSatisfying(
                        LockBackendException.class,
                        e -> assertThat(e.kind()).isEqualTo(LockBackendException.Kind.PERMANENT));
    }

    @Test
    void rejectsOtherDatabasesAndPolling() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Database.ofProduct("H2"))
                .withMessage("the DataSource must be for PostgreSQL, MySQL or MariaDB, but is for H2");
        assertThatIllegalArgumentException().isThrownBy(() -> store.backend().polling(true));
    }

    private HikariDataSource withoutSchema() {
        HikariDataSource pool = store.pool();
        pool.setJdbcUrl(pool.getJdbcUrl().replace("currentSchema=", "currentSchema=no_"));
        return pool;
    }
}
