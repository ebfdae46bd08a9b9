package shop;

import io.quarkus.arc.profile.IfBuildProfile;
import io.quarkus.narayana.jta.QuarkusTransaction;
import io.quarkus.test.junit.QuarkusTest;
import io.quarkus.test.junit.TestProfile;
import io.reactivelock.LockClient;
import io.reactivelock.conformance.BlockingSession;
import io.reactivelock.conformance.Call;
import io.reactivelock.conformance.EntityScenarios;
import io.reactivelock.conformance.EntitySession;
import io.reactivelock.conformance.EntryPoint;
import io.reactivelock.conformance.Environment;
import io.reactivelock.conformance.Fixture;
import io.reactivelock.conformance.JoiningScenarios;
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
import jakarta.persistence.CacheRetrieveMode;
import jakarta.persistence.EntityManager;
import jakarta.transaction.Status;
import jakarta.transaction.Transactional;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import javax.sql.DataSource;

/** Runs the write scenarios through {@code @Locked} on Hibernate ORM and JTA. */
@QuarkusTest
@TestProfile(ConformanceProfile.class)
class ConformanceTest extends WriteContract implements EntityScenarios, JoiningScenarios {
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
            Runnable work = () -> new Work(connections(), caller).run(write.steps()).run();
            if (write.permits() > 0) {
                withPermits(write, work);
                return;
            }
            List<String> locks = write.locks();
            Runnable call = switch (write.mode()) {
                case FENCED -> () -> fenced(locks, work);
                case MINIMUM_HOLD -> () -> minimumHold(locks.get(0), work);
                case SHORT_WAIT -> () -> shortWait(locks.get(0), locks.get(locks.size() - 1), work);
                case SHORT_LEASE -> () -> shortLease(locks.get(0), work);
                case AUTO_COMMIT -> () -> autoCommit(locks.get(0), work);
                case UNFENCED -> () -> unfenced(locks.get(0), work);
                case TRANSACTION -> () -> transaction(work);
                case PLAIN -> work;
            };
            call.run();
        }

        private void withPermits(Write write, Runnable work) {
            String name = write.locks().getFirst();
            if (write.mode() == Write.Mode.FENCED && write.isReader()) {
                reader(name, work);
            } else if (write.mode() == Write.Mode.FENCED) {
                writer(name, work);
            } else if (write.isReader()) {
                autoCommitReader(name, work);
            } else {
                oneOf(name, write.limit(), work);
            }
        }

        @Locked(value = "{names}", each = true, leaseTime = Write.LEASE_TIME)
        @Transactional
        void fenced(List<String> names, Runnable work) {
            work.run();
        }

        @Locked(value = {"{first}", "{last}"}, waitTime = Write.SHORT_WAIT_TIME)
        @Transactional
        void shortWait(String first, String last, Runnable work) {
            work.run();
        }

        @Locked(value = "{name}", leaseTime = Write.LEASE_TIME, holdAtLeast = Write.LEASE_TIME)
        @Transactional
        void minimumHold(String name, Runnable work) {
            work.run();
        }

        @Locked(value = "{name}", leaseTime = Write.SHORT_LEASE_TIME)
        @Transactional
        void shortLease(String name, Runnable work) {
            work.run();
        }

        @Locked(value = "{name}", leaseTime = Write.LEASE_TIME)
        void autoCommit(String name, Runnable work) {
            work.run();
        }

        @Locked(value = "{name}", leaseTime = Write.LEASE_TIME, fenced = false)
        void unfenced(String name, Runnable work) {
            work.run();
        }

        @Locked(value = "{name}", leaseTime = Write.LEASE_TIME, mode = Locked.Mode.READ)
        @Transactional
        void reader(String name, Runnable work) {
            work.run();
        }

        @Locked(value = "{name}", leaseTime = Write.LEASE_TIME, mode = Locked.Mode.WRITE)
        @Transactional
        void writer(String name, Runnable work) {
            work.run();
        }

        @Locked(value = "{name}", leaseTime = Write.LEASE_TIME, mode = Locked.Mode.READ)
        void autoCommitReader(String name, Runnable work) {
            work.run();
        }

        @Locked(value = "{name}", leaseTime = Write.LEASE_TIME, permits = "{limit}")
        void oneOf(String name, int limit, Runnable work) {
            work.run();
        }

        @Transactional
        void transaction(Runnable work) {
            work.run();
        }

        /** Leaves a transaction's connection open, so that only the end of the transaction can stop a late statement. */
        private BlockingSession.Connections connections() {
            if (QuarkusTransaction.getStatus() != Status.STATUS_ACTIVE) {
                return action -> {
                    try (Connection connection = pool.getConnection()) {
                        action.run(connection);
                    }
                };
            }
            try {
                Connection connection = pool.getConnection();
                return action -> action.run(connection);
            } catch (SQLException e) {
                throw new IllegalStateException(e);
            }
        }

        /** The application outlives the scenario. */
        @Override
        public void close() {}

        private final class Work extends BlockingSession implements EntitySession<Runnable> {
            private Account last;

            Work(Connections connections, Thread caller) {
                super(connections, caller, Bank.this::handle);
            }

            @Override
            public Runnable read(String account, LongConsumer balance) {
                return () -> {
                    last = entities.find(Account.class, account);
                    balance.accept(last.balance);
                };
            }

            @Override
            public Runnable readCached(String account, LongConsumer balance) {
                Map<String, Object> hint = Map.of("jakarta.persistence.cache.retrieveMode", CacheRetrieveMode.USE);
                return () -> balance.accept(entities.find(Account.class, account, hint).balance);
            }

            @Override
            public Runnable store(String account, long balance) {
                return save(() -> entities.find(Account.class, account).balance = balance);
            }

            @Override
            public Object entity() {
                return last;
            }

            @Override
            public Runnable depositAndMerge(Object entity) {
                return save(() -> {
                    ((Account) entity).balance++;
                    entities.merge(entity);
                });
            }

            private Runnable save(Runnable change) {
                return () -> QuarkusTransaction.joiningExisting().run(() -> {
                    change.run();
                    entities.flush();
                });
            }
        }
    }
}
