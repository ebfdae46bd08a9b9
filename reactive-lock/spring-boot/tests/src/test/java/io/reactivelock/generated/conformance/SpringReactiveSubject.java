package io.reactivelock.generated.conformance;

import static io.reactivelock.conformance.Write.LEASE_TIME;
import static io.reactivelock.conformance.Write.WAIT_TIME;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.conformance.Call;
import io.reactivelock.conformance.Environment;
import io.reactivelock.conformance.Subject;
import io.reactivelock.conformance.Write;
import io.reactivelock.spring.Locked;
import java.util.List;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.annotation.Transactional;
import reactor.core.publisher.Mono;

final class SpringReactiveSubject implements Subject {
    private final GenericApplicationContext application;
    private final DatabaseClient client;
    private final Service service;

    SpringReactiveSubject(Environment environment) {
        application = SpringApplications.start(environment, beans -> {
            beans.registerBean(ConnectionPool.class, () -> ReactorSession.pool(environment.database()));
            beans.registerBean(
                    R2dbcTransactionManager.class,
                    () -> new R2dbcTransactionManager(beans.getBean(ConnectionFactory.class)));
            beans.registerBean(Service.class);
        });
        client = DatabaseClient.create(application.getBean(ConnectionFactory.class));
        service = application.getBean(Service.class);
    }

    @Override
    public Call call(Write write) {
        return ReactorSession.start(run(write));
    }

    private Mono<Void> run(Write write) {
        List<String> names = write.locks();
        Mono<Void> work = ReactorSession.work(write, client::inConnection, this::run);
        if (write.permits() > 0) {
            String name = names.getFirst();
            if (write.mode() == Write.Mode.FENCED) {
                return write.isReader() ? service.reader(name, work) : service.writer(name, work);
            }
            return write.isReader() ? service.autoCommitReader(name, work) : service.oneOf(name, write.limit(), work);
        }
        return switch (write.mode()) {
            case FENCED ->
                switch (names.size()) {
                    case 1 -> service.fenced(names.get(0), work);
                    case 2 -> service.fenced(names.get(0), names.get(1), work);
                    default -> service.fenced(names, work);
                };
            case SHORT_WAIT -> service.shortWait(names.get(0), names.get(names.size() - 1), work);
            case SHORT_LEASE -> service.shortLease(names.get(0), work);
            case MINIMUM_HOLD -> service.minimumHold(names.get(0), work);
            case AUTO_COMMIT -> service.autoCommit(names.get(0), work);
            case UNFENCED -> service.unfenced(names.get(0), work);
            case TRANSACTION -> service.transaction(work);
            case PLAIN -> work;
        };
    }

    @Override
    public void close() {
        application.close();
    }

    /** Has a method for each mode. */
    static class Service {
        @Locked(name = "#{#name}", leaseTime = LEASE_TIME, waitTime = WAIT_TIME)
        @Transactional
        public Mono<Void> fenced(String name, Mono<Void> work) {
            return work;
        }

        @Locked(name = "#{#first}", leaseTime = LEASE_TIME, waitTime = WAIT_TIME)
        @Locked(name = "#{#second}", leaseTime = LEASE_TIME, waitTime = WAIT_TIME)
        @Transactional
        public Mono<Void> fenced(String first, String second, Mono<Void> work) {
            return work;
        }

        @Locked(name = "#{#names}", each = true, leaseTime = LEASE_TIME, waitTime = WAIT_TIME)
        @Transactional
        public Mono<Void> fenced(List<String> names, Mono<Void> work) {
            return work;
        }

        @Locked(name = "#{#first}", leaseTime = LEASE_TIME, waitTime = Write.SHORT_WAIT_TIME)
        @Locked(name = "#{#last}", leaseTime = LEASE_TIME, waitTime = Write.SHORT_WAIT_TIME)
        @Transactional
        public Mono<Void> shortWait(String first, String last, Mono<Void> work) {
            return work;
        }

        @Locked(name = "#{#name}", leaseTime = Write.SHORT_LEASE_TIME, waitTime = WAIT_TIME)
        @Transactional
        public Mono<Void> shortLease(String name, Mono<Void> work) {
            return work;
        }

        @Locked(name = "#{#name}", leaseTime = LEASE_TIME, waitTime = WAIT_TIME, holdAtLeast = LEASE_TIME)
        @Transactional
        public Mono<Void> minimumHold(String name, Mono<Void> work) {
            return work;
        }

        @Locked(name = "#{#name}", leaseTime = LEASE_TIME, waitTime = WAIT_TIME)
        public Mono<Void> autoCommit(String name, Mono<Void> work) {
            return work;
        }

        @Locked(name = "#{#name}", leaseTime = LEASE_TIME, waitTime = WAIT_TIME, fenced = Locked.Fencing.FALSE)
        public Mono<Void> unfenced(String name, Mono<Void> work) {
            return work;
        }

        @Locked(name = "#{#name}", leaseTime = LEASE_TIME, waitTime = WAIT_TIME, mode = Locked.Mode.READ)
        @Transactional
        public Mono<Void> reader(String name, Mono<Void> work) {
            return work;
        }

        @Locked(name = "#{#name}", leaseTime = LEASE_TIME, waitTime = WAIT_TIME, mode = Locked.Mode.WRITE)
        @Transactional
        public Mono<Void> writer(String name, Mono<Void> work) {
            return work;
        }

        @Locked(name = "#{#name}", leaseTime = LEASE_TIME, waitTime = WAIT_TIME, mode = Locked.Mode.READ)
        public Mono<Void> autoCommitReader(String name, Mono<Void> work) {
            return work;
        }

        @Locked(name = "#{#name}", leaseTime = LEASE_TIME, waitTime = WAIT_TIME, permits = "#{#limit}")
        public Mono<Void> oneOf(String name, int limit, Mono<Void> work) {
            return work;
        }

        @Transactional
        public Mono<Void> transaction(Mono<Void> work) {
            return work;
        }
    }
}
