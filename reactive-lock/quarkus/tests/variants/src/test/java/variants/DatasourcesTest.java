package variants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.agroal.api.AgroalPoolInterceptor;
import io.quarkus.test.QuarkusUnitTest;
import io.quarkus.test.common.QuarkusTestResource;
import io.reactivelock.Lease;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.quarkus.Locked;
import jakarta.enterprise.inject.Any;
import jakarta.enterprise.inject.Instance;
import jakarta.enterprise.inject.literal.NamedLiteral;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import jakarta.transaction.Transactional;
import java.sql.Connection;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The default datasource has its own driver class, and a user who may not create the guard's schema. */
@QuarkusTestResource(value = SeveralDatabases.class, restrictToAnnotatedClass = true)
class DatasourcesTest {
    private static final String SELL = "UPDATE item SET sold = sold + 1 RETURNING sold";
    private static final String READ = "SELECT sold FROM item";

    @RegisterExtension
    static final QuarkusUnitTest APPLICATION = Applications.with("agroal", "jdbc-postgresql")
            .overrideConfigKey("quarkus.datasource.db-kind", "postgresql")
            .overrideConfigKey("quarkus.datasource.jdbc.driver", "org.postgresql.ds.PGSimpleDataSource")
            .overrideConfigKey("quarkus.datasource.ledger.db-kind", "postgresql")
            .overrideConfigKey("quarkus.datasource.archive.db-kind", "postgresql")
            .overrideConfigKey("quarkus.datasource.audit.db-kind", "postgresql")
            .overrideConfigKey("quarkus.datasource.replica.db-kind", "postgresql")
            .overrideConfigKey("quarkus.datasource.ledger-replica.db-kind", "postgresql")
            .overrideConfigKey("quarkus.datasource.lagging.db-kind", "postgresql")
            .overrideConfigKey("quarkus.datasource.inactive.db-kind", "postgresql")
            .overrideConfigKey("reactive-lock.fencing.exclude", "other, audit");

    @Singleton
    static class Sales {
        @Locked("{name}")
        @Transactional
        Object inTransaction(String name, Callable<?> work) throws Exception {
            return work.call();
        }

        @Locked("{name}")
        Object autoCommit(String name, Callable<?> work) throws Exception {
            return work.call();
        }
    }

    @Singleton
    static class Checkouts implements AgroalPoolInterceptor {
        final AtomicInteger count = new AtomicInteger();

        @Override
        public void onConnectionAcquire(Connection connection) {
            count.incrementAndGet();
        }
    }

    @Inject
    Sales sales;

    @Inject
    Checkouts checkouts;

    @Inject
    DataSource primary;

    @Inject
    @Any
    Instance<DataSource> pools;

    @Test
    void fencesTheDefaultDatasourceAndKeepsItsInterceptor() throws Exception {
        int before = checkouts.count.get();

        assertFenced(primary);

        assertThat(checkouts.count).hasValueGreaterThan(before);
    }

    @Test
    void fencesANamedDatasourceThatHasTheSchema() throws Exception {
        assertFenced(pool("ledger"));
    }

    @ParameterizedTest
    @CsvSource({"archive, lacks the guard's schema", "replica, read-only", "ledger-replica, read-only"})
    void letsAHolderOnlyReadAnyOtherDatasource(String name, String reason) throws Exception {
        Object sold = sales.inTransaction(name, () -> Applications.query(pool(name), READ));

        assertThatThrownBy(() -> sales.inTransaction(name, () -> Applications.query(pool(name), SELL)))
                .isInstanceOf(FencingGuardException.class)
                .hasMessageContainingAll("datasource '" + name + "'", reason, "reactive-lock.fencing.exclude");
        assertThat(Applications.query(pool(name), READ)).isEqualTo(sold);
    }

    @Test
    void aHolderDoesNotReadAReplicaThatLacksItsToken() throws Exception {
        assertThatThrownBy(() -> sales.inTransaction("lagging", () -> Applications.query(pool("lagging"), READ)))
                .isInstanceOf(FencingGuardException.class)
                .hasMessageContaining("the replica behind the pool 'lagging' has not caught up");
        assertThat(Applications.query(pool("lagging"), READ)).isEqualTo("0");
    }

    @Test
    void acceptsWritesWithoutALockOrToAnExcludedDatasource() throws Exception {
        assertThat(Applications.query(pool("archive"), SELL)).isEqualTo("1");
        assertThat(sales.inTransaction("audit", () -> Applications.query(pool("audit"), SELL)))
                .isEqualTo("2");
    }

    private void assertFenced(DataSource pool) throws Exception {
        Callable<?> stale = () -> {
            Applications.query(pool, READ);
            Lease lease = HeldLock.current().orElseThrow();
            JdbcFencingGuard.create(pool)
                    .fenceOff(lease.name(), lease.token().value())
                    .block();
            return Applications.query(pool, SELL);
        };

        assertThat(sales.inTransaction("valid", () -> Applications.query(pool, SELL)))
                .isEqualTo("1");
        assertThatThrownBy(() -> sales.inTransaction("first", stale)).isInstanceOf(StaleTokenException.class);
        assertThatThrownBy(() -> sales.autoCommit("second", stale)).isInstanceOf(StaleTokenException.class);
        assertThat(Applications.query(pool, READ)).isEqualTo("1");
    }

    private DataSource pool(String name) {
        return pools.select(NamedLiteral.of(name)).get();
    }
}
