package io.reactivelock.generated.conformance;

import static io.reactivelock.conformance.Write.LEASE_TIME;
import static io.reactivelock.conformance.Write.WAIT_TIME;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.conformance.BlockingSession;
import io.reactivelock.conformance.Call;
import io.reactivelock.conformance.Environment;
import io.reactivelock.conformance.Subject;
import io.reactivelock.conformance.Write;
import io.reactivelock.spring.Locked;
import java.sql.Connection;
import java.util.List;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.annotation.Transactional;

/** An application with {@code JdbcTemplate}. */
class SpringBlockingSubject implements Subject {
    final GenericApplicationContext application;
    private final JdbcTemplate jdbc;
    private final Service service;

    SpringBlockingSubject(Environment environment) {
        this(
                environment,
                beans -> beans.registerBean(
                        JdbcTransactionManager.class,
                        () -> new JdbcTransactionManager(beans.getBean(DataSource.class))));
    }

    SpringBlockingSubject(Environment environment, Consumer<GenericApplicationContext> transactionManager) {
        application = SpringApplications.start(environment, beans -> {
            beans.registerBean(
                    HikariDataSource.class, () -> environment.database().jdbcPool(Environment.POOL_SIZE));
            beans.registerBean(Service.class);
            transactionManager.accept(beans);
        });
        jdbc = new JdbcTemplate(application.getBean(DataSource.class));
        service = application.getBean(Service.class);
    }

    @Override
    public Call call(Write write) {
        return Call.onThread(() -> run(write));
    }

    BlockingSession session(Thread caller) {
        return new BlockingSession(this::use, caller, this::run);
    }

    final void use(BlockingSession.Action action) {
        jdbc.execute((Connection connection) -> {
            action.run(connection);
            return null;
        });
    }

    final void run(Write write) {
        List<String> names = write.locks();
        Thread caller = Thread.currentThread();
        Runnable work = () -> session(caller).run(write.steps()).run();
        if (write.permits() > 0) {
            withPermits(write, work);
            return;
        }
        Runnable call = switch (write.mode()) {
            case FENCED ->
                switch (names.size()) {
                    case 1 -> () -> service.fenced(names.get(0), work);
                    case 2 -> () -> service.fenced(names.get(0), names.get(1), work);
                    default -> () -> service.fenced(names, work);
                };
            case SHORT_WAIT -> () -> service.shortWait(names.get(0), names.get(names.size() - 1), work);
            case SHORT_LEASE -> () -> service.shortLease(names.get(0), work);
            case MINIMUM_HOLD -> () -> service.minimumHold(names.get(0), work);
            case AUTO_COMMIT -> () -> service.autoCommit(names.get(0), work);
            case UNFENCED -> () -> service.unfenced(names.get(0), work);
            case TRANSACTION -> () -> service.transaction(work);
            case PLAIN -> work;
        };
        call.run();
    }

    private void withPermits(Write write, Runnable work) {
        String name = write.locks().getFirst();
        if (write.mode() == Write.Mode.FENCED && write.isReader()) {
            service.reader(name, work);
        } else if (write.mode() == Write.Mode.FENCED) {
            service.writer(name, work);
        } else if (write.isReader()) {
            service.autoCommitReader(name, work);
        } else {
            service.oneOf(name, write.limit(), work);
        }
    }

    @Override
    public void close() {
        application.close();
    }

    /** Has a method for each mode. */
    static class Service {
        @Locked(name = "#{#name}", leaseTime = LEASE_TIME, waitTime = WAIT_TIME)
        @Transactional
        public void fenced(String name, Runnable work) {
            work.run();
        }

        @Locked(name = "#{#first}", leaseTime = LEASE_TIME, waitTime = WAIT_TIME)
        @Locked(name = "#{#second}", leaseTime = LEASE_TIME, waitTime = WAIT_TIME)
        @Transactional
        public void fenced(String first, String second, Runnable work) {
            work.run();
        }

        @Locked(name = "#{#names}", each = true, leaseTime = LEASE_TIME, waitTime = WAIT_TIME)
        @Transactional
        public void fenced(List<String> names, Runnable work) {
            work.run();
        }

        @Locked(name = "#{#first}", leaseTime = LEASE_TIME, waitTime = Write.SHORT_WAIT_TIME)
        @Locked(name = "#{#last}", leaseTime = LEASE_TIME, waitTime = Write.SHORT_WAIT_TIME)
        @Transactional
        public void shortWait(String first, String last, Runnable work) {
            work.run();
        }

        @Locked(name = "#{#name}", leaseTime = Write.SHORT_LEASE_TIME, waitTime = WAIT_TIME)
        @Transactional
        public void shortLease(String name, Runnable work) {
            work.run();
        }

        @Locked(name = "#{#name}", leaseTime = LEASE_TIME, waitTime = WAIT_TIME, holdAtLeast = LEASE_TIME)
        @Transactional
        public void minimumHold(String name, Runnable work) {
            work.run();
        }

        @Locked(name = "#{#name}", leaseTime = LEASE_TIME, waitTime = WAIT_TIME)
        public void autoCommit(String name, Runnable work) {
            work.run();
        }

        @Locked(name = "#{#name}", leaseTime = LEASE_TIME, waitTime = WAIT_TIME, fenced = Locked.Fencing.FALSE)
        public void unfenced(String name, Runnable work) {
            work.run();
        }

        @Locked(name = "#{#name}", leaseTime = LEASE_TIME, waitTime = WAIT_TIME, mode = Locked.Mode.READ)
        @Transactional
        public void reader(String name, Runnable work) {
            work.run();
        }

        @Locked(name = "#{#name}", leaseTime = LEASE_TIME, waitTime = WAIT_TIME, mode = Locked.Mode.WRITE)
        @Transactional
        public void writer(String name, Runnable work) {
            work.run();
        }

        @Locked(name = "#{#name}", leaseTime = LEASE_TIME, waitTime = WAIT_TIME, mode = Locked.Mode.READ)
        public void autoCommitReader(String name, Runnable work) {
            work.run();
        }

        @Locked(name = "#{#name}", leaseTime = LEASE_TIME, waitTime = WAIT_TIME, permits = "#{#limit}")
        public void oneOf(String name, int limit, Runnable work) {
            work.run();
        }

        @Transactional
        public void transaction(Runnable work) {
            work.run();
        }
    }
}
