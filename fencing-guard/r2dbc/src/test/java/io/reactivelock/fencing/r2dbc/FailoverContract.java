package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.fencing.r2dbc.Database.resource;
import static io.reactivelock.fencing.r2dbc.Database.token;

import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.testservers.PostgresCopy;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The fence after the server that kept it is gone: on the standby that took over, and on a restored backup. */
public abstract class FailoverContract extends GuardContract<Database> {
    // by the role, for a server that is told later by its configuration may let a commit pass before all its processes
    // know
    private final PostgresServer primary =
            PostgresServer.start(Map.of("synchronous_standby_names", "standby", "synchronous_commit", "local"));

    private final TcpProxy proxy = TcpProxy.to(primary.host(), primary.port());

    private final Database replicated = Database.create(primary);

    protected FailoverContract(GuardPair<Database> pair) {
        super(pair);
    }

    @BeforeEach
    void advance() {
        connect();
        await(guard.advance(resource, first));
    }

    @AfterEach
    void stop() {
        proxy.close();
        primary.close();
    }

    @Test
    void aSynchronousStandbyThatTookOverKeepsTheFence() { // E11
        try (PostgresCopy standby = following()) {
            synchronous();
            await(guard.advance(resource, second));
            // what is not confirmed is told so
            proxy.swallowReplies();
            assertFails(guard.advance(resource, token(35)), Kind.UNKNOWN);

            GuardSubject after = failOverTo(standby);

            stale(failure(after.write(resource, first, this::insert)));
            stale(failure(after.advance(resource, first)));
            await(after.write(resource, second, this::insert));
        }
    }

    @Test
    void anAsynchronousStandbyMayLoseIt() { // E11: the control, and what the documentation warns of
        try (PostgresCopy standby = following()) {
            proxy.swallowReplies();
            await(guard.advance(resource, second));

            GuardSubject after = failOverTo(standby);

            await(after.write(resource, first, this::insert));
        }
    }

    @Test
    void aRestoredBackupRefusesOldTokensOnceItsFenceIsRaised() { // E12
        String unknown = resource();
        try (PostgresCopy restored = PostgresCopy.restored(primary)) {
            // what the world saw after the backup
            await(guard.advance(resource, second).then(guard.advance(unknown, second)));
            GuardSubject after = guardOf(restored);
            // the control: whoever was fenced off passes again
            await(after.write(resource, first, this::insert));

            await(borrowing(after, admin -> admin.run("SELECT fencing_guard_raise(1000)")));

            stale(failure(after.write(resource, first, this::insert)));
            stale(failure(after.advance(unknown, first)));
            await(after.advance(unknown, token(1001)));
        }
    }

    private PostgresCopy following() {
        PostgresCopy standby = PostgresCopy.following(primary, proxy.host(), proxy.port());
        replicated.await("SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'", 1);
        return standby;
    }

    private void synchronous() {
        replicated.execute("ALTER ROLE CURRENT_USER SET synchronous_commit = 'on'");
        replicated.await("SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'sync'", 1);
        connect(); // the setting holds for new sessions
    }

    /** Cut off from each other, so that what has not come yet never will. */
    private GuardSubject failOverTo(PostgresCopy standby) {
        proxy.close();
        standby.promote();
        return guardOf(standby);
    }

    private GuardSubject guardOf(PostgresCopy server) {
        return opened(replicated, "127.0.0.1", server.port(), 1, Map.of());
    }

    private void connect() {
        guard = single(replicated).with(SHORT_WAIT.replyTimeout(Duration.ofSeconds(2)));
    }
}
