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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The fence after the loss of the primary: on a promoted standby, and on a restored backup. */
@Tag("undelayed") // only shared servers have a delay
public abstract class FailoverContract extends GuardContract<Database> {
    // The standby is named at the start, and {@link #synchronous} changes only the role. After a reload of the
    // configuration, a commit could pass before every server process knows the new setting.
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
    void aPromotedSynchronousStandbyKeepsTheFence() { // E11
        try (PostgresCopy standby = following()) {
            synchronous();
            await(guard.advance(resource, second));
            // An advance that the standby does not confirm fails.
            proxy.swallowReplies();
            GuardSubject hasty = guard.with(SHORT_WAIT.replyTimeout(Duration.ofSeconds(2)));
            assertFails(hasty.advance(resource, token(35)), Kind.TRANSIENT, "unconfirmed");

            GuardSubject after = failOverTo(standby);

            stale(failure(after.write(resource, first, this::insert)));
            stale(failure(after.advance(resource, first)));
            await(after.write(resource, second, this::insert));
        }
    }

    @Test
    void aPromotedAsynchronousStandbyCanLoseTheFence() { // E11
        // The control for the synchronous standby. The manual warns of this loss.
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
            // The backup lacks these advances.
            await(guard.advance(resource, second).then(guard.advance(unknown, second)));
            GuardSubject after = guardOf(restored);
            // The control: before the raise, the restored server accepts the stale token.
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

    /** Disconnects the standby from the primary, so that no further change reaches it, and promotes it. */
    private GuardSubject failOverTo(PostgresCopy standby) {
        proxy.close();
        standby.promote();
        return guardOf(standby);
    }

    private GuardSubject guardOf(PostgresCopy server) {
        return opened(replicated, "127.0.0.1", server.port(), 1, Map.of());
    }

    private void connect() {
        guard = single(replicated);
    }
}
