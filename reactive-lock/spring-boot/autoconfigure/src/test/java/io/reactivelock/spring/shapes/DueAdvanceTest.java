package io.reactivelock.spring.shapes;

import static io.reactivelock.Waiting.PATIENCE;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.Locked;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.aop.support.NameMatchMethodPointcutAdvisor;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.Ordered;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.transaction.annotation.Transactional;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** A reactive method may leave its advance to its transaction. No code under the lock may run before that advance. */
class DueAdvanceTest {
    @AutoClose
    private final R2dbcShop shop = new R2dbcShop();

    private final Site site = Site.shared("main");
    private final String sku = Site.newSku();

    /** The number of the item's fences that another session has seen, each time that the code under the lock ran. */
    private final List<Long> fences = new CopyOnWriteArrayList<>();

    /** Spring gives the transactions of this class to the manager with its qualifier. */
    @Qualifier("archive")
    static class Archive {
        @Locked("item:#{#p0}")
        @Transactional
        public Mono<Void> store(String sku, Mono<Void> work) {
            return work;
        }
    }

    static class Streams {
        @Locked("item:#{#p0}")
        @Locked("item:#{#p0}:copy")
        @Transactional
        public Flux<Void> both(String sku, Mono<Void> work) {
            return work.flux();
        }
    }

    private Mono<Void> countFences(Site database) {
        return Mono.fromCallable(() -> fences.add(
                        database.number("SELECT count(*) FROM fencing_guard WHERE resource LIKE 'item:" + sku + "%'")))
                .subscribeOn(Schedulers.boundedElastic())
                .then();
    }

    private void start(Consumer<GenericApplicationContext> more, String... properties) {
        shop.start(
                beans -> {
                    R2dbcShop.primary(beans, () -> shop.pool(site));
                    more.accept(beans);
                },
                properties);
    }

    @Test
    void advancesAllLocksOfAFluxBeforeItsBody() {
        start(beans -> beans.registerBean(Streams.class));

        shop.context().getBean(Streams.class).both(sku, countFences(site)).blockLast(PATIENCE);

        assertThat(fences).containsExactly(2L);
    }

    @Test
    void advancesBeforeAnAdviceBetweenTheLockAndTheTransaction() {
        MethodInterceptor reading = call -> countFences(site).then((Mono<?>) requireNonNull(call.proceed()));
        NameMatchMethodPointcutAdvisor advisor = new NameMatchMethodPointcutAdvisor(reading);
        advisor.setMappedName("transactional");
        advisor.setOrder(Ordered.LOWEST_PRECEDENCE - 1);
        start(beans -> beans.registerBean(
                NameMatchMethodPointcutAdvisor.class,
                () -> advisor,
                bean -> bean.setRole(BeanDefinition.ROLE_INFRASTRUCTURE)));

        shop.sales().transactional(sku, Mono.empty()).block(PATIENCE);

        assertThat(fences).containsExactly(1L);
    }

    @Test
    void advancesFirstIfTheClassSelectsAnotherTransactionManager() {
        start(beans -> {
            beans.registerBean("archivePool", ConnectionFactory.class, () -> shop.pool(Site.shared("other")));
            beans.registerBean(
                    "archive",
                    R2dbcTransactionManager.class,
                    () -> new R2dbcTransactionManager(beans.getBean("archivePool", ConnectionFactory.class)));
            beans.registerBean(
                    "usual",
                    R2dbcTransactionManager.class,
                    () -> new R2dbcTransactionManager(beans.getBean(ConnectionFactory.class)),
                    bean -> bean.setPrimary(true));
            beans.registerBean(Archive.class);
        });

        shop.context().getBean(Archive.class).store(sku, countFences(site)).block(PATIENCE);

        assertThat(fences).containsExactly(1L);
    }

    @Test
    void advancesFirstForAnExemptCaller() {
        start(beans -> {});

        shop.sales()
                .transactional(sku, countFences(site))
                .contextWrite(R2dbcFencingGuard::unchecked)
                .block(PATIENCE);

        assertThat(fences).containsExactly(1L);
    }

    @Test
    void advancesFirstIfThePoolOfTheTransactionIsExcluded() {
        start(beans -> secondPoolWithGuard(beans, site), "reactive-lock.fencing.exclude=second");

        shop.sales().transactional(sku, countFences(site)).block(PATIENCE);

        assertThat(fences).containsExactly(1L);
    }

    /** A secondary pool without the schema usually gives a lock holder a connection for reads. */
    @Test
    void skipsTheBodyIfTheGuardsSecondaryPoolLacksTheSchema() {
        Site second = Site.create();
        AtomicInteger runs = new AtomicInteger();
        try (TcpProxy proxy = TcpProxy.to(second.host(), second.port())) {
            proxy.refuse(); // otherwise startup would fail
            start(beans -> secondPoolWithGuard(beans, second.onPort(proxy.port())));
            proxy.heal();
            Mono<Void> call = shop.sales().transactional(sku, Mono.fromRunnable(runs::incrementAndGet));

            assertThatThrownBy(() -> call.block(PATIENCE))
                    .isInstanceOf(FencingGuardException.class)
                    .hasMessageContaining("createSchema");
        }

        assertThat(runs).hasValue(0);
    }

    private void secondPoolWithGuard(GenericApplicationContext beans, Site database) {
        beans.registerBean("second", ConnectionFactory.class, () -> shop.pool(database));
        beans.registerBean(
                R2dbcFencingGuard.class,
                () -> R2dbcFencingGuard.create(
                        beans.getBean("second", ConnectionFactory.class),
                        FencingGuardOptions.defaults().cleanupAge(Duration.ZERO)));
    }

    @Test
    void runsTheBodyOnceAfterRepairingTheSchema() {
        Site own = Site.create();
        shop.start(shop.pool(own));
        shop.sales().transactional(Site.newSku(), Mono.empty()).block(PATIENCE);
        own.execute("DROP TABLE fencing_guard CASCADE");

        shop.sales().transactional(sku, countFences(own)).block(PATIENCE);

        assertThat(fences).containsExactly(1L);
    }

    @Test
    @Tag("full")
    void needsNoSecondConnectionInManualCommitModeOnMySql() {
        Site database = Site.sharedOnMySql("main");
        ConnectionPool pool = new ConnectionPool(ConnectionPoolConfiguration.builder(R2dbcShop.driver(database))
                .initialSize(0)
                .maxSize(1)
                .postAllocate(connection -> connection.setAutoCommit(false))
                .build());
        // The usual store would share the only connection.
        shop.start(beans -> {
            R2dbcShop.primary(beans, () -> pool);
            beans.registerBean(LockBackend.class, () -> InMemoryLockBackend.create());
        });

        shop.sales()
                .transactional(sku, countFences(database).then(shop.execute(database.ownSale("strict", sku))))
                .block(PATIENCE);

        assertThat(fences).containsExactly(1L);
        assertThat(database.sold("strict", sku)).isOne();
    }
}
