package io.reactivelock.fencing.r2dbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlServer;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** The guard on servers that the tests start and stop themselves. */
@Tag("nightly")
@Tag("undelayed") // only shared servers have a delay
public abstract class MySqlServersContract extends GuardContract<MySqlGuardDatabase> {
    @RegisterExtension
    static final MySqlExtension OWN = MySqlExtension.ofOnesOwn();

    protected MySqlServersContract(GuardPair<MySqlGuardDatabase> pair) {
        super(pair);
    }

    @Test
    void leavesAReadOnlyServerAndCommitsNothingOnAKilledOne() { // E14, E18
        try (MySqlServer own = MySqlServer.start(database.server().flavour(), "--innodb-flush-log-at-trx-commit=1")) {
            MySqlGuardDatabase there = MySqlGuardDatabase.create(own, database.url());
            GuardSubject moved = single(there);
            await(moved.advance(resource, first));

            there.root().execute("SET GLOBAL read_only = ON");
            for (Mono<?> call : List.of(
                    moved.advance(resource, second),
                    moved.highestToken(resource),
                    moved.write(resource, first, this::insert),
                    moved.update(resource, first, DELETE_NONE))) {
                long session = sessionOf(moved);
                assertFails(call, Kind.TRANSIENT, "read-only");
                assertThat(sessionOf(moved)).isNotEqualTo(session);
            }
            assertFails(single(there.owner()).advance(resource, second), Kind.TRANSIENT, "read-only");
            LockClient locks = withoutExpiry(new ForgetfulBackend(true));
            assertFails(
                    single(there.owner())
                            .lockAndWrite(locks, LockRequest.of(resource).tokenAbove(33), this::insert),
                    Kind.TRANSIENT,
                    "read-only");
            await(locks.close());
            assertFails(moved.check(begin(moved, READ_COMMITTED), resource, first), Kind.PERMANENT, "read-only");

            there.root().execute("SET GLOBAL read_only = OFF");
            Sinks.Empty<Void> end = Sinks.empty();
            Mono<String> write = open(work -> moved.write(resource, second, work), end);
            own.restart();
            end.tryEmitEmpty();

            assertThat(failure(write)).isInstanceOf(FencingGuardException.class);
            assertThat(there.number(countWritten())).isZero();
            assertThat(there.highest(resource)).isEqualTo(33);
        }
    }
}
