package io.reactivelock.fencing.jdbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.agroal.api.AgroalDataSource;
import io.agroal.api.configuration.supplier.AgroalDataSourceConfigurationSupplier;
import io.agroal.api.security.NamePrincipal;
import io.agroal.api.security.SimplePassword;
import io.reactivelock.sql.internal.drivers.JdbcDrivers;
import io.reactivelock.sql.internal.drivers.JdbcSocket;
import io.reactivelock.sql.internal.pools.JdbcConnections;
import io.reactivelock.testservers.MySqlExtension;
import java.sql.Connection;
import java.sql.SQLException;
import org.apache.commons.dbcp2.BasicDataSource;
import org.apache.commons.dbcp2.DataSourceConnectionFactory;
import org.apache.commons.dbcp2.PoolableConnection;
import org.apache.commons.dbcp2.PoolableConnectionFactory;
import org.apache.commons.dbcp2.PoolingDataSource;
import org.apache.commons.pool2.impl.GenericObjectPool;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Each JDBC pool on each driver, on real servers. */
@Tag("full")
class PoolKindsTest {
    @RegisterExtension
    static final MySqlExtension SERVER = PooledDriver.MYSQL;

    @ParameterizedTest
    @EnumSource
    void findsTheSocketAndTheSessionOfEachDriver(PooledDriver driver) throws SQLException {
        try (Connection connection = driver.connections().getConnection()) {
            Connection own = JdbcConnections.unwrapPhysical(connection);

            assertThat(JdbcSocket.of(own).orElseThrow().ports().orElseThrow().remote())
                    .isEqualTo(driver.database().port());
            assertThat(JdbcDrivers.handshakeSessionId(own)).isEqualTo(driver.sessionOf(connection));
            assertThat(JdbcDrivers.keepsSession(own)).isEqualTo(!driver.name().endsWith("FAILOVER"));
        }
    }

    @Nested
    class Hikari extends PoolKindContract {
        @Override
        PoolOfOne open(DriverManagerDataSource connections) {
            return PoolOfOne.hikari(connections);
        }
    }

    @Nested
    class WrappedHikari extends Hikari {
        @Override
        PoolOfOne open(DriverManagerDataSource connections) {
            return super.open(connections).wrapped();
        }
    }

    @Nested
    class Tomcat extends PoolKindContract {
        @Override
        PoolOfOne open(DriverManagerDataSource connections) {
            var pool = new org.apache.tomcat.jdbc.pool.DataSource();
            pool.setDataSource(connections);
            pool.setInitialSize(0);
            pool.setMinIdle(0);
            pool.setMaxIdle(1);
            pool.setMaxActive(1);
            pool.setMaxWait((int) PATIENCE.toMillis());
            return new PoolOfOne(pool, pool::close);
        }
    }

    @Nested
    class Dbcp extends PoolKindContract {
        @Override
        PoolOfOne open(DriverManagerDataSource connections) {
            BasicDataSource pool = new BasicDataSource();
            pool.setUrl(connections.getUrl());
            pool.setUsername(connections.getUsername());
            pool.setPassword(connections.getPassword());
            pool.setMaxTotal(1);
            pool.setMaxWait(PATIENCE);
            pool.setTestOnBorrow(false);
            return new PoolOfOne(pool, pool);
        }
    }

    /** An application can assemble this pool from its parts, which hides the login. */
    @Nested
    class AssembledDbcp extends EvictionContract {
        @Override
        PoolOfOne open(DriverManagerDataSource connections) {
            var factory = new PoolableConnectionFactory(new DataSourceConnectionFactory(connections), null);
            GenericObjectPool<PoolableConnection> entries = new GenericObjectPool<>(factory);
            entries.setMaxTotal(1);
            entries.setMaxWait(PATIENCE);
            factory.setPool(entries);
            return new PoolOfOne(new PoolingDataSource<>(entries), entries);
        }
    }

    @Nested
    @Tag("agroal")
    class Agroal extends PoolKindContract {
        @Override
        PoolOfOne open(DriverManagerDataSource connections) throws SQLException {
            AgroalDataSource pool = AgroalDataSource.from(new AgroalDataSourceConfigurationSupplier()
                    .connectionPoolConfiguration(settings -> settings.maxSize(1)
                            .acquisitionTimeout(PATIENCE)
                            .connectionFactoryConfiguration(login -> login.jdbcUrl(connections.getUrl())
                                    .principal(new NamePrincipal(connections.getUsername()))
                                    .credential(new SimplePassword(connections.getPassword())))));
            return new PoolOfOne(pool, pool);
        }
    }

    @Nested
    class WrappedAgroal extends Agroal {
        @Override
        PoolOfOne open(DriverManagerDataSource connections) throws SQLException {
            return super.open(connections).wrapped();
        }
    }

    @Nested
    class Unknown extends AnyPoolContract {
        @Override
        PoolOfOne open(DriverManagerDataSource connections) throws SQLException {
            return PoolOfOne.unknown(connections);
        }
    }

    @Nested
    class Druid extends AnyPoolContract {
        @Override
        PoolOfOne open(DriverManagerDataSource connections) {
            return PoolOfOne.druid(connections);
        }
    }
}
