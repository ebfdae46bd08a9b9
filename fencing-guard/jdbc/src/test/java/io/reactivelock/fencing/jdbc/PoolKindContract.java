package io.reactivelock.fencing.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.sql.internal.pools.KnownPools;
import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The contract of each {@code PoolKind}: it evicts, and it logs in outside its pool. */
abstract class PoolKindContract extends EvictionContract {

    @ParameterizedTest
    @EnumSource
    void connectsOutsideAnExhaustedPool(PooledDriver driver) throws SQLException { // G13
        try (PoolOfOne pool = open(driver.connections());
                Connection only = pool.source().getConnection()) {
            long lent = driver.sessionOf(only);
            long own;
            try (Connection outside = KnownPools.connectOutside(pool.source()).orElseThrow()) {
                own = driver.sessionOf(outside);
            }

            assertThat(own).isNotEqualTo(lent);
            driver.database().awaitEnded(own);
        }
    }
}
