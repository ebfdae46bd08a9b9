package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.testservers.ReplyDelay;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The guard returns its connection to the pool, however a call ends. */
public abstract class ConnectionsContract<D extends GuardDatabase> extends GuardContract<D> {
    private static final int CONNECTIONS = 4;
    private static final int CALLS = ReplyDelay.rounds(2_000, 16);

    protected ConnectionsContract(GuardPair<D> pair) {
        super(pair);
    }

    @BeforeEach
    void openFew() {
        guard = opened(database, database.host(), database.port(), CONNECTIONS, Map.of());
        await(guard.advance(resource, second));
    }

    @Test
    void givesUpWaitingForAConnectionAndReturnsALateOne() { // G7
        GuardSession only = exhaustPool();
        GuardSubject hasty = guard.with(FencingGuardOptions.defaults()
                .lockTimeout(Duration.ofMillis(10))
                .replyTimeout(Duration.ofMillis(50)));

        assertFails(hasty.advance(resource, second), Kind.TRANSIENT, "no connection within");
        assertFails(hasty.write(resource, second, connection -> Mono.empty()), Kind.TRANSIENT);
        await(only.close());

        // The connections that arrived after the timeout are back in the pool, and usable.
        awaitBorrowed(CONNECTIONS - 1);
        await(guard.update(resource, second, DELETE_NONE));
    }

    @Test
    void returnsTheConnectionAfterEveryOutcome() { // G7, C5
        Long ended = Flux.range(0, CALLS)
                .flatMap(i -> call(i).then(Mono.just(1)).onErrorReturn(1), 16)
                .count()
                .block(PATIENCE);

        assertThat(ended).isEqualTo(CALLS);
        awaitBorrowed(0);
        assertThat(database.openTransactions()).isZero();
    }

    Mono<?> call(int i) {
        return switch (i % 8) {
            case 0 -> guard.advance(resource, second);
            case 1 -> guard.advance(resource, first);
            case 2 -> guard.update(resource, second, DELETE_NONE);
            case 3 -> guard.update(resource, first, DELETE_NONE);
            case 4 -> guard.update(resource, second, "DELETE FROM nowhere");
            case 5 -> guard.write(resource, second, connection -> connection.run("SELECT 1"));
            case 6 -> guard.write(resource, first, connection -> Mono.empty());
            default -> guard.write(resource, second, connection -> connection.run("SELECT missing"));
        };
    }

    /** Borrows every connection of the pool, and returns the last. */
    GuardSession exhaustPool() {
        return Objects.requireNonNull(
                Flux.range(0, CONNECTIONS).concatMap(i -> guard.borrow()).blockLast(PATIENCE));
    }
}
