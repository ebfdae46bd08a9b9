package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.testservers.PostgresCopy;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Commits that wait for a silent synchronous standby, and calls that reach a standby. */
@Tag("undelayed") // only shared servers have a delay
public abstract class DurabilityContract extends GuardContract<Database> {
    @AutoClose
    private static PostgresServer server;

    private static Database waiting;

    protected DurabilityContract(GuardPair<Database> pair) {
        super(pair);
    }

    @BeforeAll
    static void startServer() {
        server = PostgresServer.start(Map.of("synchronous_standby_names", "ghost", "synchronous_commit", "local"));
        waiting = Database.create(server);
    }

    @Test
    void reportsAnInterruptedWaitForAStandbyAsUnknown() { // E10
        Function<GuardSubject, Mono<?>> advance = it -> it.advance(resource, second);
        List<Function<GuardSubject, Mono<?>>> calls = List.of(
                it -> it.write(resource, first, this::insert),
                it -> it.writeOnce(resource, first, "pay", this::insert),
                it -> it.update(resource, first, "INSERT INTO log (resource) VALUES ($1)", resource),
                advance);
        await(opened(waiting, Map.of()).advance(resource, first));
        GuardSubject subject = opened(waiting, Map.of("synchronous_commit", "on"));

        for (Function<GuardSubject, Mono<?>> call : calls) {
            for (String end : List.of("pg_cancel_backend", "pg_terminate_backend")) {
                Mono<?> commit = start(call.apply(subject));
                waiting.await(waits("count(*)"), 1);
                long session = waiting.number(waits("pid::bigint"));
                waiting.number("SELECT " + end + "(" + session + ")::int::bigint");
                cancelRepeats(commit, session);

                assertFails(commit, call.equals(advance) ? Kind.TRANSIENT : Kind.UNKNOWN);
                if (end.startsWith("pg_cancel")) {
                    // A cancel leaves the connection usable.
                    await(subject.write(resource, first, it -> it.run("SET LOCAL synchronous_commit = local"))
                            .onErrorComplete(StaleTokenException.class));
                }
            }
        }
        // The primary has committed every call, except the repeated writeOnce.
        assertThat(waiting.number("SELECT count(*) FROM log")).isEqualTo(5);
        assertThat(waiting.highest(resource)).isEqualTo(34);
    }

    @Test
    void replacesAConnectionThatClosesAfterTheReplicationWarning() { // E10, G7
        GuardSubject local = opened(waiting, Map.of());
        String other = Database.resource();
        await(local.advance(other, first));
        try (TcpProxy proxy = TcpProxy.to(server.host(), server.port())) {
            GuardSubject subject = opened(waiting, proxy.host(), proxy.port(), 1, Map.of("synchronous_commit", "on"));
            Mono<?> commit = start(subject.update(other, first, "DELETE FROM log WHERE op = 'none'"));
            waiting.await(waits("count(*)"), 1);
            // The driver reads the server's warning long before it sees the connection close.
            proxy.drainRepliesSlowly(1024, Duration.ofMillis(500));
            waiting.number("SELECT pg_terminate_backend(pid)::int::bigint FROM (" + waits("pid") + ") AS waiting");

            assertFails(commit, Kind.UNKNOWN);

            await(local.advance(other, second));
            stale(failure(subject.update(other, first, "DELETE FROM log WHERE op = 'none'")));
        }
    }

    @Test
    void ignoresWarningsOfTheUsersTriggers() { // E10
        GuardSubject subject = opened(waiting, Map.of());
        String other = Database.resource();
        waiting.execute("CREATE FUNCTION warn() RETURNS trigger LANGUAGE plpgsql AS"
                + " $$ BEGIN RAISE WARNING 'low stock'; RETURN NEW; END $$;"
                + " CREATE TRIGGER warn AFTER INSERT ON balance FOR EACH ROW EXECUTE FUNCTION warn();"
                + " CREATE CONSTRAINT TRIGGER warn_at_commit AFTER INSERT ON balance INITIALLY DEFERRED"
                + " FOR EACH ROW EXECUTE FUNCTION warn()");
        await(subject.advance(other, first));

        assertThat(await(subject.update(other, first, "INSERT INTO balance VALUES ($1, 1, 1)", other)))
                .isEqualTo(1);
        await(subject.write(other, first, it -> it.run("INSERT INTO balance VALUES ('" + other + "2', 1, 1)")));
    }

    @Test
    void rejectsEveryCallOnAHotStandby() { // E18
        await(opened(waiting, Map.of()).advance(resource, first));

        try (PostgresCopy standby = PostgresCopy.standby(server)) {
            GuardSubject reading = opened(waiting, "127.0.0.1", standby.port(), 1, Map.of());
            GuardSession open = begin(reading, READ_COMMITTED);
            assertThat(await(open.number("SELECT token FROM fencing_guard WHERE pg_is_in_recovery() AND resource = '"
                            + resource + "'")))
                    .isEqualTo(33);

            // The calls fail even with the current token, which the primary would accept.
            allFail(
                    Flux.just(
                            reading.advance(resource, first),
                            reading.fenceOff(resource, 33),
                            reading.fenceOff("without a fence", 33),
                            reading.highestToken(resource),
                            reading.highestToken("without a fence"),
                            reading.write(resource, first, it -> Mono.empty()),
                            reading.update(resource, first, DELETE_NONE),
                            reading.once("standby").run(resource, it -> Mono.empty())),
                    e -> assertKind(e, Kind.TRANSIENT, "not the primary"));
            assertFails(reading.check(open, resource, first), Kind.PERMANENT, "not the primary");
        }
    }

    @Test
    void replacesAConnectionToAStandby() { // G10, E18
        String other = Database.resource();
        await(opened(waiting, Map.of()).advance(other, first));
        List<Function<GuardSubject, Mono<?>>> calls = List.of(
                it -> it.advance(other, first),
                it -> it.advance(Map.of(other, first)),
                it -> it.write(other, first, session -> Mono.empty()),
                it -> it.update(other, first, "DELETE FROM log WHERE op = 'none'"));
        try (PostgresCopy standby = PostgresCopy.standby(server)) {
            for (Function<GuardSubject, Mono<?>> call : calls) {
                try (TcpProxy endpoint = TcpProxy.to("127.0.0.1", standby.port())) {
                    GuardSubject subject = opened(waiting, endpoint.host(), endpoint.port(), 1, Map.of());
                    Mono<?> rejected = call.apply(subject).cache();
                    await(rejected.onErrorComplete());
                    endpoint.moveTo(server.host(), server.port());

                    await(call.apply(subject));
                    assertFails(rejected, Kind.TRANSIENT);
                }
            }
        }
    }

    /** An advance that has lost its session starts again in another one, where it would wait for the standby too. */
    private static void cancelRepeats(Mono<?> call, long firstSession) {
        String cancel = waits("count(pg_cancel_backend(pid))") + " AND pid <> " + firstSession;
        CompletableFuture<?> end = call.timeout(PATIENCE).toFuture();
        while (!end.isDone()) {
            waiting.number(cancel);
        }
    }

    private static String waits(String columns) {
        return "SELECT " + columns + " FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
    }
}
