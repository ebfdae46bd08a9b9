package io.reactivelock.generated.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.conformance.Address;
import io.reactivelock.conformance.Database;
import io.reactivelock.conformance.EntryPoint;
import io.reactivelock.conformance.Environment;
import io.reactivelock.conformance.Fixture;
import io.reactivelock.conformance.Patience;
import io.reactivelock.conformance.Server;
import io.reactivelock.conformance.Subject;
import io.reactivelock.conformance.Write;
import io.reactivelock.conformance.Write.Mode;
import io.reactivelock.testservers.PostgresServer;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Counts the commits of a {@code @Locked} method for which PostgreSQL waits for the disk. */
class FlushTest {
    /** A deferred trigger runs at the commit, and so sees the setting that applies to it. */
    private static final String RECORD_FLUSHES = """
            CREATE TABLE account (name varchar(100) PRIMARY KEY, balance bigint NOT NULL);
            INSERT INTO account VALUES ('a', 0);
            CREATE TABLE flush (transaction xid8);
            CREATE FUNCTION record_flush() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                INSERT INTO public.flush SELECT pg_current_xact_id() WHERE current_setting('synchronous_commit') <> 'off';
                RETURN NULL;
            END $$;
            CREATE CONSTRAINT TRIGGER record_flush AFTER INSERT OR UPDATE ON fencing_guard
                INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION record_flush();
            CREATE CONSTRAINT TRIGGER record_flush AFTER UPDATE ON account
                INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION record_flush()
            """;

    @ParameterizedTest
    @EnumSource(names = {"SPRING_REACTIVE", "SPRING_BLOCKING", "SPRING_JPA"})
    void lockedTransactionFlushesOnce(EntryPoint entryPoint) {
        Address address = newDatabase();
        try (Fixture fixture = Fixture.on(Server.POSTGRESQL);
                Database database = new Database(address)) {
            database.guard.createSchema();
            database.execute(RECORD_FLUSHES);
            Environment usual = fixture.environment();
            try (Subject subject = open(entryPoint, new Environment(address, usual.locks(), usual.options()))) {
                assertThat(flushes(database, subject, Mode.FENCED, "a"))
                        .as("a new name")
                        .isOne();
                assertThat(flushes(database, subject, Mode.FENCED, "a"))
                        .as("a known name")
                        .isOne();
                assertThat(flushes(database, subject, Mode.FENCED, "a", "b"))
                        .as("two locks")
                        .isOne();
                assertThat(flushes(database, subject, Mode.AUTO_COMMIT, "a"))
                        .as("a read outside a transaction")
                        .isEqualTo(2);
            }
        }
    }

    private static int flushes(Database database, Subject subject, Mode mode, String... locks) {
        database.execute("DELETE FROM flush");
        AtomicLong balance = new AtomicLong();
        Write write = new Write(
                mode,
                List.of(locks),
                0,
                List.of(work -> work.read("a", balance::set), work -> work.store("a", balance.get() + 1)));

        assertThat(Patience.outcome(subject.call(write).result())).isNull();

        return database.execute("SELECT 1 FROM flush GROUP BY transaction").size();
    }

    private static Subject open(EntryPoint entryPoint, Environment environment) {
        return switch (entryPoint) {
            case SPRING_REACTIVE -> new SpringReactiveSubject(environment);
            case SPRING_JPA -> new SpringJpaSubject(environment);
            default -> new SpringBlockingSubject(environment);
        };
    }

    private static Address newDatabase() {
        PostgresServer server = PostgresServer.shared();
        String name = "flush_" + Long.toHexString(UUID.randomUUID().getLeastSignificantBits());
        try (Database first = new Database(Address.of(server, server.database()))) {
            first.execute("CREATE DATABASE " + name);
            first.execute("ALTER DATABASE " + name + " SET synchronous_commit = on");
        }
        return Address.of(server, name);
    }
}
