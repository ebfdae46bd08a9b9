package io.reactivelock.generated.programs;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.generated.Database;
import io.reactivelock.generated.Patience;
import io.reactivelock.spring.LockProfiles;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.fenced.FencedAutoConfiguration;
import io.reactivelock.spring.locked.LockedAutoConfiguration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.reactive.TransactionalOperator;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** A Spring application that writes through its {@code DatabaseClient}, and asks for no check. */
final class SpringTarget implements Target {
    /** Two transactions, and the writes that have dropped their Context. */
    private static final int POOL = 4;

    private final AnnotationConfigApplicationContext application = new AnnotationConfigApplicationContext();
    private final ConnectionPool uncheckedPool;
    private final LockClient locks;
    private final R2dbcFencingGuard guard;
    private final boolean isEnforced;
    private final String resourceOfRow;

    SpringTarget(Database database, LockClient locks, boolean isEnforced) {
        this.uncheckedPool = database.r2dbcPool("SELECT 1", POOL);
        this.locks = locks;
        this.isEnforced = isEnforced;
        this.resourceOfRow = database.pair().isPostgres() ? "'run:' || run" : "CONCAT('run:', run)";
        application.registerBean(ConnectionPool.class, () -> uncheckedPool);
        application.getBeanFactory().registerSingleton("locks", locks);
        application.register(Beans.class, Service.class);
        application.refresh();
        this.guard = application.getBean(R2dbcFencingGuard.class);
    }

    @Configuration(proxyBeanMethods = false)
    @EnableTransactionManagement
    @ImportAutoConfiguration({LockedAutoConfiguration.class, FencedAutoConfiguration.class})
    static class Beans {
        @Bean
        R2dbcFencingGuard guard(ConnectionFactory pool) {
            return R2dbcFencingGuard.create(pool, Patience.OPTIONS);
        }

        @Bean
        R2dbcTransactionManager transactions(ConnectionFactory pool) {
            return new R2dbcTransactionManager(pool);
        }

        @Bean
        LockProfiles profiles() {
            return new LockProfiles(
                    LockRequest.of("defaults").leaseTime(Patience.LEASE).waitTime(Patience.LIMIT), Map.of());
        }
    }

    static class Service {
        @Locked("#{#name}")
        public Mono<Void> locked(String name, Supplier<Mono<Void>> work) {
            return work.get();
        }

        @Locked("#{#name}")
        @Transactional(rollbackFor = Exception.class)
        public Mono<Void> transactional(String name, Supplier<Mono<Void>> work) {
            return work.get();
        }

        @Transactional(propagation = Propagation.REQUIRES_NEW, rollbackFor = Exception.class)
        public Mono<Void> inNewTransaction(Supplier<Mono<Void>> work) {
            return work.get();
        }
    }

    @Override
    public Mono<Void> createSchema() {
        return guard.createSchema().then(isEnforced ? guard.enforce("entry", resourceOfRow) : Mono.empty());
    }

    @Override
    public Map<String, EntryPoint> entryPoints() {
        Service service = application.getBean(Service.class);
        Statements client =
                new SpringStatements(DatabaseClient.create(application.getBean(ConnectionFactory.class)), isEnforced);
        return Map.of(
                "auto-commit", (name, work) -> service.locked(name, () -> work.apply(client)),
                "@Transactional", (name, work) -> service.transactional(name, () -> work.apply(client)),
                "re-entry",
                        (name, work) -> service.transactional(
                                name, () -> service.transactional(name, () -> work.apply(client))),
                "REQUIRES_NEW", (name, work) -> service.locked(name, () -> nested(service, work.apply(client))));
    }

    /**
     * Turns a cancel into an error. Spring would end both transactions at once, and can lose a connection then. The
     * result is that of the inner transaction, because a usurper can still end the empty outer one after its commit.
     */
    private static Mono<Void> nested(Service service, Mono<Void> work) {
        Sinks.Empty<Void> cancel = Sinks.empty();
        AtomicBoolean hasCommitted = new AtomicBoolean();
        return service.inNewTransaction(
                        () -> service.inNewTransaction(() -> cancel.asMono().or(work))
                                .doOnSuccess(committed -> hasCommitted.set(true)))
                .onErrorComplete(ofOuter -> hasCommitted.get())
                .cache()
                .doOnCancel(() -> cancel.tryEmitError(new CancellationException()));
    }

    @Override
    public EntryPoint withoutHandle() {
        Statements client = new SpringStatements(DatabaseClient.create(uncheckedPool), true);
        TransactionalOperator transaction = TransactionalOperator.create(new R2dbcTransactionManager(uncheckedPool));
        return (name, work) -> guard.withLock(
                locks,
                LockRequest.of(name).leaseTime(Patience.LEASE),
                lease -> transaction.transactional(work.apply(client)));
    }

    /** A statement outside the transaction has a checked one of its own, and may fail without spoiling the call. */
    @Override
    public Set<Fault> excludes(String entryPoint) {
        return entryPoint.equals("control")
                ? EnumSet.allOf(Fault.class)
                : EnumSet.complementOf(
                        entryPoint.equals("auto-commit")
                                ? EnumSet.of(Fault.UNCHECKED, Fault.FALSE_FAILURE)
                                : EnumSet.of(Fault.UNCHECKED));
    }

    @Override
    public Mono<Void> drain() {
        return Flux.range(0, POOL)
                .<Connection>concatMap(each -> uncheckedPool.create())
                .collectList()
                .flatMapIterable(all -> all)
                .concatMap(idle -> new R2dbcStatements(idle).text("SELECT 1").then(Mono.from(idle.close())))
                .then();
    }

    @Override
    public List<Style> styles() {
        return List.of(new ReactorStyle(), new ReactorStyle(), new CoroutineStyle());
    }

    /** Programs leave the methods of the connection to Spring. */
    @Override
    public boolean allows(String entryPoint, Shape shape) {
        return shape != Shape.CONNECTION_CALL;
    }

    @Override
    public List<Form> forms() {
        return List.of(Form.TEXT, Form.BOUND, Form.BATCH, Form.BINDINGS, Form.CURSOR);
    }

    @Override
    public boolean canCancel() {
        return true;
    }

    @Override
    public void close() {
        application.close();
        uncheckedPool.disposeLater().subscribe();
    }
}
