package io.reactivelock.spring.shapes;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.shared.internal.framework.ScopedAcquire;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.reactive.TransactionSynchronization;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;

/** An application on R2DBC that has no annotation and no guard, and only calls its {@code LockClient}. (E23) */
@Tag("full")
class InjectedClientTest {
    private static final LockRequest ITEM = LockRequest.of("item");

    @AutoClose
    private final R2dbcShop pools = new R2dbcShop();

    @AutoClose
    private @Nullable ConfigurableApplicationContext context;

    private final Site site = Site.create();
    private int poolSize = 1;
    private LockClient locks;
    private DatabaseClient sql;
    private TransactionalOperator transaction;

    /** Makes the application one that injects the client. */
    record Service(LockClient locks) {}

    private static final class OtherGuard implements FencingGuard {
        @Override
        public Mono<Void> advance(String resource, FencingToken token) {
            return Mono.empty();
        }

        @Override
        public FencingGuardOptions options() {
            return FencingGuardOptions.defaults();
        }
    }

    private void start(Site database) {
        start(database, beans -> beans.registerBean(LockBackend.class, () -> InMemoryLockBackend.create()));
    }

    private void start(Site database, Consumer<GenericApplicationContext> more, String... properties) {
        context = Applications.start(
                more.andThen(beans -> {
                    R2dbcShop.primary(beans, () -> pools.pool(R2dbcShop.driver(database), poolSize));
                    beans.registerBean(Service.class);
                }),
                Stream.concat(Stream.of("spring.r2dbc.url=r2dbc:postgresql:"), Stream.of(properties))
                        .toArray(String[]::new));
        locks = context.getBean(LockClient.class);
        sql = DatabaseClient.create(context.getBean(ConnectionFactory.class));
        transaction = scope(Propagation.REQUIRED);
    }

    private TransactionalOperator scope(Propagation propagation) {
        return TransactionalOperator.create(
                new R2dbcTransactionManager(sql.getConnectionFactory()),
                new DefaultTransactionDefinition(propagation.value()));
    }

    private Mono<Void> sale() {
        return sql.sql(Site.sale("plain", "a")).then();
    }

    private Mono<Void> overtakenSale(Lease lease) {
        return sale().publishOn(Schedulers.boundedElastic())
                .then(Mono.defer(() -> site.overtake(lease)))
                .then(sale());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void createsTheSchemaAtTheFirstCheckoutAndRejectsAStaleWrite(boolean isShared) {
        start(site);
        LockRequest request = isShared ? ITEM.permits(1, 2) : ITEM;

        locks.withLock(request, _ -> Mono.just("no database")).block(PATIENCE);
        assertThat(site.hasGuard()).isFalse();
        assertThatThrownBy(() -> locks.withLock(request, this::overtakenSale).block(PATIENCE))
                .isInstanceOf(StaleTokenException.class);

        assertThat(site.sold("plain", "a")).isOne();
    }

    @Test
    void createsTheSchemaAgainAfterATestHasCleanedTheDatabase() {
        start(site);
        locks.withLock(ITEM, _ -> sale()).block(PATIENCE);
        site.execute("DROP SCHEMA public CASCADE; CREATE SCHEMA public;"
                + " CREATE TABLE plain (sku text PRIMARY KEY, sold int)");

        assertThatThrownBy(() -> locks.withLock(ITEM, this::overtakenSale).block(PATIENCE))
                .isInstanceOf(StaleTokenException.class);
        assertThat(site.sold("plain", "a")).isOne();
    }

    @Test
    void createsTheSchemaBesideTheGuardOfAnotherStore() {
        start(site, beans -> {
            beans.registerBean(LockBackend.class, () -> InMemoryLockBackend.create());
            beans.registerBean(FencingGuard.class, OtherGuard::new);
        });

        assertThatThrownBy(() -> locks.withLock(ITEM, this::overtakenSale).block(PATIENCE))
                .isInstanceOf(StaleTokenException.class);
        assertThat(site.sold("plain", "a")).isOne();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void fencesASessionThatIsInTheSchemaOfATenant(boolean isShared) {
        site.withGuard().execute("CREATE TABLE tenant.plain (LIKE plain INCLUDING ALL)");
        start(site);
        sql.sql("SET search_path = tenant").then().block(PATIENCE);

        assertThatThrownBy(() -> locks.withLock(isShared ? ITEM.permits(1, 2) : ITEM, this::overtakenSale)
                        .block(PATIENCE))
                .isInstanceOf(StaleTokenException.class);
        assertThat(site.sold("tenant.plain", "a")).isOne();
    }

    /** The scope keeps the pool's only connection. */
    @ParameterizedTest
    @EnumSource(names = {"SUPPORTS", "NOT_SUPPORTED", "NEVER"})
    void fencesOnlyTheLockedWorkOfAScopeWithoutATransaction(Propagation propagation) {
        start(site.withGuard());
        TransactionalOperator scope = scope(propagation);
        Mono<Void> locked = locks.withLock(ITEM, _ -> sale());
        Mono<Void> stale = locks.withLockMany(ITEM, lease -> scope.transactional(overtakenSale(lease)))
                .then();
        Mono<Lease> ofAdapter = locks.acquire(ITEM).contextWrite(ScopedAcquire::mark);

        scope.transactional(locked.then(locked).then(sale()).then(locked)).block(PATIENCE);
        assertThat(site.sold("plain", "a")).isEqualTo(4);
        assertThatThrownBy(() -> scope.transactional(sale().then(stale)).block(PATIENCE))
                .isInstanceOf(StaleTokenException.class);
        assertThat(site.sold("plain", "a")).isEqualTo(6);
        assertThatThrownBy(() -> scope.transactional(sale().then(ofAdapter)).block(PATIENCE))
                .hasMessageContaining("a scope without a transaction");
    }

    /** Both rollbacks start together, and see the inner transaction's callbacks until that one has ended. (A23) */
    @Test
    void releasesTheLockOfASuspendedTransactionAfterACancellation() {
        poolSize = 2;
        start(site.withGuard());
        Sinks.Empty<Void> innerEnd = Sinks.empty();
        Sinks.Empty<Void> cancel = Sinks.empty();
        Mono<Void> inner = TransactionSynchronizationManager.forCurrentTransaction()
                .doOnNext(current -> current.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public Mono<Void> afterCompletion(int status) {
                        return innerEnd.asMono();
                    }
                }))
                .then(Mono.<Void>never()
                        .doOnSubscribe(_ -> cancel.tryEmitEmpty().orThrow()))
                .as(scope(Propagation.REQUIRES_NEW)::transactional);

        transaction
                .transactional(locks.withLock(ITEM, _ -> sale()).then(inner))
                .takeUntilOther(cancel.asMono())
                .block(PATIENCE);

        assertThat(locks.withLock(ITEM, _ -> Mono.just("free")).block(PATIENCE)).isEqualTo("free");
        assertThat(site.sold("plain", "a")).isZero();
        innerEnd.tryEmitEmpty().orThrow();
    }

    @Test
    void keepsTheLockIfATransactionOnASecondPoolRollsBack() {
        start(site.withGuard(), beans -> {
            beans.registerBean(LockBackend.class, () -> InMemoryLockBackend.create());
            beans.registerBean("second", ConnectionFactory.class, () -> pools.pool(site));
        });
        DatabaseClient second = DatabaseClient.create(context.getBean("second", ConnectionFactory.class));
        Mono<Void> rollback = second.inConnection(connection ->
                Mono.from(connection.beginTransaction()).then(Mono.from(connection.rollbackTransaction())));
        Mono<Void> locked = locks.withLock(ITEM, _ -> sale());

        transaction
                .transactional(rollback.then(locked).then(rollback).then(locked))
                .block(PATIENCE);

        assertThat(site.sold("plain", "a")).isEqualTo(2);
    }

    @Test
    void rejectsAStaleWriteUnderAnAcquiredLease() {
        start(site);
        Mono<Void> manual = Mono.usingWhen(
                locks.acquire(ITEM), lease -> overtakenSale(lease).contextWrite(lease::putInto), Lease::release);

        assertThatThrownBy(() -> manual.block(PATIENCE)).isInstanceOf(StaleTokenException.class);

        assertThat(site.sold("plain", "a")).isOne();
    }

    @Test
    void tokensInMemoryExceedTheFencesOfAnEarlierProcess() {
        long earlier = ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now().minusSeconds(60));
        JdbcFencingGuard.create(site.withGuard().driver())
                .advance(ITEM.name(), new FencingToken(earlier, new Holder(1, 1)))
                .block(PATIENCE);
        start(site, _ -> {}, "reactive-lock.store=memory");

        locks.withLock(ITEM, _ -> sale()).block(PATIENCE);

        assertThat(site.sold("plain", "a")).isOne();
    }

    @Test
    void failsStartupIfAPoolHasNoProxy() {
        Consumer<GenericApplicationContext> hidden = beans -> {
            beans.registerBean(LockBackend.class, () -> InMemoryLockBackend.create());
            beans.registerBean("hidden", DatabaseClient.class, () -> DatabaseClient.create(pools.pool(site)));
        };

        assertThatThrownBy(() -> start(site, hidden)).hasMessageContaining("The pool 'hidden' is not fenced");
        start(site, hidden, "reactive-lock.fencing.exclude=hidden");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void joinsATransactionThatHasTheOnlyConnectionOfADatabaseWithoutTheSchema(boolean mayCreate) { // E25
        start(mayCreate ? site : withoutDdlPrivileges());
        Mono<Void> limited = locks.withLock(LockRequest.of("rate").permits(1, 2), _ -> sale());

        transaction.transactional(limited).repeat(1).blockLast(PATIENCE);

        assertThat(site.sold("plain", "a")).isEqualTo(2);
        assertThat(site.hasGuard()).isEqualTo(mayCreate);
    }

    private Site withoutDdlPrivileges() {
        site.execute(("CREATE USER %1$s PASSWORD 'secret'; REVOKE CREATE ON SCHEMA public FROM PUBLIC;"
                        + " GRANT SELECT, INSERT, UPDATE ON plain TO %1$s")
                .formatted(site.name()));
        return new Site(site.host(), site.port(), site.name(), site.name(), "secret", false);
    }

    @Test
    void withoutDdlPrivilegesOnlyAWriteUnderAnExclusiveLockFails() {
        start(withoutDdlPrivileges());

        locks.withLock(ITEM, _ -> sql.sql("SELECT * FROM plain").then()).block(PATIENCE);
        locks.withLock(LockRequest.of("rate").permits(1, 2), _ -> sale()).block(PATIENCE);
        locks.withLock(ITEM, _ -> sale().contextWrite(R2dbcFencingGuard::unchecked))
                .block(PATIENCE);
        assertThatThrownBy(() -> locks.withLock(ITEM, _ -> sale()).block(PATIENCE))
                .hasStackTraceContaining("run fencing_guard.sql");

        assertThat(site.sold("plain", "a")).isEqualTo(2);
    }
}
