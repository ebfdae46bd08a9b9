package shop;

import io.quarkus.arc.profile.IfBuildProfile;
import io.quarkus.narayana.jta.QuarkusTransaction;
import io.quarkus.test.junit.QuarkusTest;
import io.quarkus.test.junit.TestProfile;
import io.reactivelock.LockClient;
import io.reactivelock.conformance.BlockingSession;
import io.reactivelock.conformance.Call;
import io.reactivelock.conformance.EntryPoint;
import io.reactivelock.conformance.Environment;
import io.reactivelock.conformance.Fixture;
import io.reactivelock.conformance.Subject;
import io.reactivelock.conformance.Write;
import io.reactivelock.conformance.WriteContract;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.quarkustests.ConformanceProfile;
import jakarta.enterprise.context.control.ActivateRequestContext;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import jakarta.persistence.EntityManager;
import jakarta.transaction.Status;
import jakarta.transaction.Transactional;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.function.LongConsumer;
import javax.sql.DataSource;

/** Runs the write scenarios through {@code @Locked} on Hibernate ORM and JTA. */
@QuarkusTest
@TestProfile(ConformanceProfile.class)
class ConformanceTest extends WriteContract {
    @Inject
    Bank bank;

    @Override
    protected EntryPoint entryPoint() {
        return EntryPoint.QUARKUS_ORM;
    }

    @Override
    protected Fixture fixture() {
        return ConformanceProfile.fixture();
    }

    @Override
    protected Subject open(Environment environment) {
        return bank;
    }

    @IfBuildProfile(ConformanceProfile.NAME)
    static class Beans {
        @Produces
        @Singleton
        LockClient locks() {
            return ConformanceProfile.fixture().environment().locks();
        }

        @Produces
        FencingGuardOptions options() {
            return ConformanceProfile.fixture().environment().options().silenceLimit(Fixture.SILENCE_LIMIT);
        }
    }

    @Singleton
    static class Bank implements Subject {
        @Inject
        DataSource pool;

        @Inject
        EntityManager entities;

        @Override
        public Call call(Write write) {
            return Call.onThread(() -> handle(write));
        }

        @ActivateRequestContext
        void handle(Write write) {
            Thread caller = Thread.currentThread();
            Runnable work = () -> work(write, caller);
            List<String> locks = write.locks();
            switch (write.mode()) {
                case FENCED, MINIMUM_HOLD -> fenced(locks.get(0), locks.get(locks.size() - 1), work);
                case SHORT_WAIT -> shortWait(locks.get(0), work);
                case SHORT_LEASE -> shortLease(locks.get(0), work);
                case UNFENCED -> unfenced(locks.get(0), work);
                case TRANSACTION -> transaction(work);
                case PLAIN -> work.run();
            }
        }

        @Locked(value = {"{first}", "{last}"}, leaseTime = Write.LEASE_TIME)
        @Transactional
        void fenced(String first, String last, Runnable work) {
            work.run();
        }

        @Locked(value = "{name}", waitTime = Write.SHORT_WAIT_TIME)
        @Transactional
        void shortWait(String name, Runnable work) {
            work.run();
        }

        @Locked(value = "{name}", leaseTime = Write.SHORT_LEASE_TIME)
        @Transactional
        void shortLease(String name, Runnable work) {
            work.run();
        }

        @Locked(value = "{name}", leaseTime = Write.LEASE_TIME, fenced = false)
        void unfenced(String name, Runnable work) {
            work.run();
        }

        @Transactional
        void transaction(Runnable work) {
            work.run();
        }

        /** Leaves a transaction's connection open, so that only the end of the transaction can stop a late statement. */
        private void work(Write write, Thread caller) {
            try {
                if (QuarkusTransaction.getStatus() == Status.STATUS_ACTIVE) {
                    new EntitySession(pool.getConnection(), caller).run(write.steps()).run();
                    return;
                }
                try (Connection connection = pool.getConnection()) {
                    new EntitySession(connection, caller).run(write.steps()).run();
                }
            } catch (SQLException e) {
                throw new IllegalStateException(e);
            }
        }

        /** The application outlives the scenario. */
        @Override
        public void close() {}

        private final class EntitySession extends BlockingSession {
            EntitySession(Connection connection, Thread caller) {
                super(connection, caller, Bank.this::handle);
            }

            @Override
            public Runnable read(String account, LongConsumer balance) {
                return () -> balance.accept(entities.find(Account.class, account).balance);
            }

            @Override
            public Runnable store(String account, long balance) {
                return () -> QuarkusTransaction.joiningExisting().run(() -> {
                    entities.find(Account.class, account).balance = balance;
                    entities.flush();
                });
            }
        }
    }
}
