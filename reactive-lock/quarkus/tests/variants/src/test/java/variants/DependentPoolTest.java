package variants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.agroal.api.AgroalDataSource;
import io.agroal.api.configuration.supplier.AgroalDataSourceConfigurationSupplier;
import io.quarkus.test.QuarkusUnitTest;
import io.reactivelock.quarkus.Locked;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Named;
import jakarta.inject.Qualifier;
import jakarta.inject.Singleton;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class DependentPoolTest {
    @RegisterExtension
    static final QuarkusUnitTest APPLICATION = Applications.with("agroal", "jdbc-postgresql")
            .overrideConfigKey("quarkus.datasource.jdbc.url", "jdbc:postgresql://127.0.0.1:1/unused")
            .assertException(error -> assertThat(error)
                    .hasStackTraceContaining("cannot fence the datasource 'ledger', because its bean is @Dependent"));

    @Singleton
    static class Sales {
        @Produces
        @Named("ledger")
        @Ledger
        static DataSource ledger() throws SQLException {
            return AgroalDataSource.from(new AgroalDataSourceConfigurationSupplier()
                    .connectionPoolConfiguration(pool -> pool.maxSize(1)
                            .connectionFactoryConfiguration(
                                    connections -> connections.jdbcUrl("jdbc:postgresql://127.0.0.1:1/ledger"))));
        }

        @Locked("item")
        void sell() {}
    }

    @Qualifier
    @Retention(RetentionPolicy.RUNTIME)
    @interface Ledger {}

    @Test
    void failsStartupForAFencedMethod() {
        fail("Startup should have failed");
    }
}
