package io.reactivelock.fencing.jdbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.arjuna.ats.arjuna.common.ObjectStoreEnvironmentBean;
import com.arjuna.ats.arjuna.common.arjPropertyManager;
import com.arjuna.ats.internal.arjuna.objectstore.VolatileStore;
import com.arjuna.ats.internal.arjuna.utils.UuidProcessId;
import com.arjuna.ats.internal.jta.transaction.arjunacore.TransactionManagerImple;
import com.arjuna.ats.internal.jta.transaction.arjunacore.TransactionSynchronizationRegistryImple;
import com.arjuna.common.internal.util.propertyservice.BeanPopulator;
import io.agroal.api.AgroalDataSource;
import io.agroal.api.configuration.supplier.AgroalDataSourceConfigurationSupplier;
import io.agroal.api.security.NamePrincipal;
import io.agroal.api.security.SimplePassword;
import io.agroal.narayana.NarayanaTransactionIntegration;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.MySqlExtension;
import jakarta.transaction.RollbackException;
import jakarta.transaction.Synchronization;
import jakarta.transaction.SystemException;
import jakarta.transaction.TransactionManager;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** The guard under Narayana and Agroal, wired as Quarkus does for {@code @Transactional}. */
@Tag("full")
@Tag("agroal")
class JtaTest {
    @RegisterExtension
    static final MySqlExtension SERVER = PooledDriver.MYSQL;

    private static final String ADVICE = "JdbcFencingGuard.check";
    private static final TransactionManager JTA = withoutSocketsOrFiles();

    private static TransactionManager withoutSocketsOrFiles() {
        arjPropertyManager.getCoordinatorEnvironmentBean().setTransactionStatusManagerEnable(false);
        arjPropertyManager.getCoordinatorEnvironmentBean().setDefaultTimeout(0);
        arjPropertyManager.getCoreEnvironmentBean().setProcessImplementation(new UuidProcessId());
        BeanPopulator.getDefaultInstance(ObjectStoreEnvironmentBean.class)
                .setObjectStoreType(VolatileStore.class.getName());
        return new TransactionManagerImple();
    }

    @Nested
    class Postgres extends Contract {
        Postgres() throws SQLException {
            super(PooledDriver.POSTGRESQL);
        }
    }

    @Nested
    class MariaDb extends MySqlContract {
        MariaDb() throws SQLException {
            super(PooledDriver.MARIADB);
        }
    }

    @Nested
    class ConnectorJ extends MySqlContract {
        ConnectorJ() throws SQLException {
            super(PooledDriver.CONNECTOR_J);
        }
    }

    abstract static class Contract {
        final String resource = Database.resource();
        final String query = "SELECT amount FROM balance WHERE resource = '" + resource + "'";
        final LockRequest request = LockRequest.of(resource).leaseTime(Duration.ofHours(1));
        final LockClient locks = LockClient.create(InMemoryLockBackend.create());
        final PooledDriver driver;
        final AgroalDataSource pool;
        final JdbcFencingGuard guard;
        final BlockingLockClient advancing;

        Contract(PooledDriver driver) throws SQLException {
            this.driver = driver;
            DriverManagerDataSource login = driver.connections();
            var integration = new NarayanaTransactionIntegration(JTA, new TransactionSynchronizationRegistryImple());
            pool = AgroalDataSource.from(new AgroalDataSourceConfigurationSupplier()
                    .connectionPoolConfiguration(settings -> settings.maxSize(2)
                            .transactionIntegration(integration)
                            .connectionFactoryConfiguration(factory -> factory.jdbcUrl(login.getUrl())
                                    .principal(new NamePrincipal(login.getUsername()))
                                    .credential(new SimplePassword(login.getPassword())))));
            guard = JdbcFencingGuard.create(pool, FencingGuardOptions.defaults().replyTimeout(PATIENCE));
            advancing = BlockingLockClient.create(locks).guard(guard);
            driver.database().execute("INSERT INTO balance VALUES ('" + resource + "', 0, 0)");
        }

        @AfterEach
        void close() throws SystemException {
            if (JTA.getTransaction() != null) {
                JTA.rollback();
            }
            locks.close().block(PATIENCE);
            pool.close();
        }

        long amount() {
            return driver.database().number(query);
        }

        void overtake(Lease lease) {
            guard.advance(resource, Database.token(lease.token().value() + 1)).block(PATIENCE);
        }

        private void check(Lease lease) {
            try (Connection connection = pool.getConnection()) {
                guard.check(connection, resource, lease.token());
            } catch (SQLException e) {
                throw new IllegalStateException(e);
            }
        }

        private void writeAndCheckAtCommit(Lease lease) throws Exception {
            JTA.begin();
            JTA.getTransaction().registerSynchronization(new Synchronization() {
                @Override
                public void beforeCompletion() {
                    check(lease);
                }

                @Override
                public void afterCompletion(int status) {}
            });
            Writer.JDBC_TEMPLATE.add(pool, resource);
        }

        @Test
        void checkLetsAValidHolderCommit() throws Exception {
            advancing.runWithLock(request, lease -> {
                JTA.begin();
                check(lease);
                Writer.JDBC_TEMPLATE.add(pool, resource);
                JTA.commit();
            });

            assertThat(amount()).isOne();
        }

        @Test
        void checkRejectsAStaleHolder() throws Exception {
            advancing.runWithLock(request, lease -> {
                overtake(lease);
                JTA.begin();

                assertThatThrownBy(() -> check(lease)).isInstanceOf(StaleTokenException.class);
            });
        }

        @Test
        void checkInASynchronizationDecidesTheCommit() throws Exception {
            advancing.runWithLock(request, lease -> {
                writeAndCheckAtCommit(lease);
                JTA.commit();

                writeAndCheckAtCommit(lease);
                overtake(lease);
                assertThatThrownBy(JTA::commit)
                        .isInstanceOf(RollbackException.class)
                        .hasCauseInstanceOf(StaleTokenException.class);
            });

            assertThat(amount()).isOne();
        }

        @Test
        void aPreparedWriteThroughTheFencedDataSourceNamesCheck() throws Exception {
            BlockingLockClient.create(locks).runWithLock(request, lease -> {
                JTA.begin();

                assertThatThrownBy(() -> Writer.PREPARED_BATCH.add(guard.dataSource(), resource))
                        .hasMessageContaining(ADVICE);
            });
        }

        @Test
        void failsTheCommitOfAWriteThroughTheFencedDataSource() throws Exception {
            BlockingLockClient.create(locks).runWithLock(request, lease -> {
                JTA.begin();
                assertThatThrownBy(() -> Writer.AUTO_COMMIT.add(guard.dataSource(), resource))
                        .hasMessageContaining(ADVICE);
                assertThatThrownBy(JTA::commit).isInstanceOf(RollbackException.class);
            });

            assertThat(amount()).isZero();
        }

        @Test
        void failsTheCommitIfAFrameworkIgnoresTheExceptionFromClose() throws Exception {
            advancing.runWithLock(request, lease -> {
                JTA.begin();
                Writer.JDBC_TEMPLATE.add(pool, resource);
                Writer.JDBC_TEMPLATE.add(guard.dataSource(), resource);

                assertThatThrownBy(JTA::commit).isInstanceOf(RollbackException.class);
            });

            assertThat(new JdbcTemplate(pool).queryForObject(query, Long.class)).isZero();
        }

        @ParameterizedTest
        @ValueSource(strings = {"", " FOR UPDATE"})
        void keepsEarlierWritesAfterAQueryThroughTheFencedDataSource(String locking) throws Exception {
            advancing.runWithLock(request, lease -> {
                JTA.begin();
                check(lease);
                Writer.JDBC_TEMPLATE.add(pool, resource);
                try (Connection connection = guard.dataSource().getConnection()) {
                    assertThat(PoolOfOne.ask(connection, query + locking)).isEqualTo("1");
                }
                JTA.commit();
            });

            assertThat(amount()).isOne();
        }

        @Test
        void writeInsideATransactionNamesCheck() throws Exception {
            advancing.runWithLock(request, lease -> {
                JTA.begin();

                assertThatThrownBy(() -> guard.write(resource, lease.token(), own -> PoolOfOne.ask(own, query)))
                        .isInstanceOf(FencingGuardException.class)
                        .hasMessageContaining(ADVICE);
            });
        }

        @Test
        void theFencedDataSourceWorksWithEitherALockOrATransaction() throws Exception {
            JTA.begin();
            Writer.JDBC_TEMPLATE.add(guard.dataSource(), resource);
            JTA.commit();
            advancing.runWithLock(request, lease -> Writer.TRANSACTION.add(guard.dataSource(), resource));

            assertThat(amount()).isEqualTo(2);
        }
    }

    abstract static class MySqlContract extends Contract {
        MySqlContract(PooledDriver driver) throws SQLException {
            super(driver);
        }

        @Test
        void aReadLeavesNoNamedLockInItsSession() throws Exception {
            BlockingLockClient.create(locks).runWithLock(request, lease -> {
                JTA.begin();
                try (Connection connection = guard.dataSource().getConnection()) {
                    assertThat(PoolOfOne.ask(connection, query)).isEqualTo("0");
                }

                assertThat(new JdbcTemplate(pool).queryForObject("SELECT RELEASE_ALL_LOCKS()", Long.class))
                        .isZero();
                JTA.commit();
            });
        }

        @Test
        void failsTheCommitOfWritesFromBeforeTheAdvance() throws Exception {
            JTA.begin();
            Writer.JDBC_TEMPLATE.add(pool, resource);

            assertThatThrownBy(() -> BlockingLockClient.create(locks)
                            .runWithLock(request, lease -> Writer.JDBC_TEMPLATE.add(guard.dataSource(), resource)))
                    .hasMessageContaining("began before the lock");
            assertThatThrownBy(JTA::commit).isInstanceOf(RollbackException.class);
        }
    }
}
