package io.reactivelock.spring.shapes;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.shapes.JdbcShapesTest.OwnRouter;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.transaction.annotation.Transactional;

@Tag("full")
@DisplayName("E2: a reader is checked on a pool that no exclusive holder has used")
class ReaderPoolsTest {
    @AutoClose
    private final JdbcShop shop = new JdbcShop(Prices.class);

    private final Site main = Site.shared("main");
    private final Site other = Site.shared("other");

    static class Prices {
        @Locked(name = "price:#{#p0}", mode = Locked.Mode.READ)
        @Transactional
        public void read(String sku, Runnable work) {
            work.run();
        }

        @Locked(name = "price:#{#p0}", mode = Locked.Mode.READ)
        public void readAround(String sku, Runnable work) {
            work.run();
        }
    }

    @Test
    void onASecondPool() {
        shop.start(beans -> {
            JdbcShop.primary(beans, () -> shop.pool(main));
            beans.registerBean("second", DataSource.class, () -> shop.pool(other));
        });

        assertRejectsAnOvertakenReader();
    }

    @Test
    void onARouterWhoseTargetHasNoAutoCommit() {
        HikariDataSource target = shop.pool(other);
        target.setAutoCommit(false);
        shop.start(new OwnRouter(shop.pool(main), target));

        JdbcShop.asTenant("b", this::assertRejectsAnOvertakenReader);
    }

    private void assertRejectsAnOvertakenReader() {
        Prices prices = shop.context().getBean(Prices.class);
        String sku = Site.newSku();
        prices.read(sku, shop.sale("plain", sku));

        assertThatThrownBy(() -> prices.readAround(sku, () -> {
                    other.overtake(HeldLock.current().orElseThrow()).block(PATIENCE);
                    prices.read(sku, shop.sale("plain", sku));
                }))
                .hasStackTraceContaining(StaleTokenException.class.getName());
    }
}
