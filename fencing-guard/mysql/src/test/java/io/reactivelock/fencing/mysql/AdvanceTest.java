package io.reactivelock.fencing.mysql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.FencingGuardObserver;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

class AdvanceTest extends Shop {
    @Test
    @DisplayName("E3: an advance accepts a higher token, or the same token of the same holder")
    void rises() {
        assertThatResult(guard.highestToken(resource)).isNull();
        await(guard.advance(resource, token(5)));
        await(guard.advance(resource, token(5)));
        assertStale(guard.advance(resource, token(4)), 5);
        assertStale(guard.advance(resource, new FencingToken(5, new Holder(9, 9))), 5);
        await(guard.advance(resource, token(6)));
        assertThatResult(guard.highestToken(resource)).isEqualTo(token(6));
    }

    @Test
    void keepsNamesApartThatMySqlEquates() {
        List<String> names = List.of("order", "ORDER", "order ", "ördér", "or'd\\er?", "order\0", "€".repeat(512));
        for (int i = 0; i < names.size(); i++) {
            await(guard.advance(names.get(i), token(100 - i)));
        }
        assertThat(names)
                .extracting(name -> await(guard.highestToken(name)).value())
                .containsExactly(100L, 99L, 98L, 97L, 96L, 95L, 94L);
    }

    @Test
    void concurrentFirstAdvancesLeaveTheHighest() {
        for (int round = 0; round < 10; round++) {
            String name = resource + "/" + round;
            await(Flux.range(1, 8)
                    .flatMap(value -> guard.advance(name, token(value)).onErrorComplete(StaleTokenException.class))
                    .then());
            assertThatResult(guard.highestToken(name)).isEqualTo(token(8));
        }
    }

    @Test
    @DisplayName("E15: a bulk advance goes in the order of the names, and stops at a rejection")
    void bulk() {
        await(guard.advance("bulk:b", token(9)));
        assertStale(guard.advance(Map.of("bulk:c", token(2), "bulk:b", token(2), "bulk:a", token(2))), 9);
        assertThatResult(guard.highestToken("bulk:a")).isEqualTo(token(2));
        assertThatResult(guard.highestToken("bulk:c")).isNull();
    }

    @Test
    @DisplayName("O4: fenceOff rejects the current holder, keeps a higher fence, and creates none")
    void fenceOff() {
        assertThatResult(guard.fenceOff(resource, 7)).isEqualTo(false);
        assertThatResult(guard.highestToken(resource)).isNull();
        await(guard.advance(resource, token(7)));
        assertThatResult(guard.fenceOff(resource, 7)).isEqualTo(true);
        assertStale(guard.write(resource, token(7), this::increment), 7);
        assertStale(guard.advance(resource, new FencingToken(7, FencingGuard.NOBODY)), 7);
        await(guard.advance(resource, token(8)));
        assertThatResult(guard.fenceOff(resource, 7)).isEqualTo(true);
        assertThatResult(guard.highestToken(resource)).isEqualTo(token(8));
    }

    @Test
    @DisplayName("E4: an advance leaves a holder within its lease alone, and its lock timeout is transient")
    void waitsForAnOpenWrite() {
        await(guard.advance(resource, token(1)));
        Sinks.Empty<Void> end = Sinks.empty();
        R2dbcFencingGuard slow = MySqlFencingGuard.create(
                pool, FencingGuardOptions.defaults().idleInTransactionTimeout(Duration.ofMinutes(5)));
        CompletableFuture<Long> write = openWrite(slow, token(1), end);
        R2dbcFencingGuard hasty =
                MySqlFencingGuard.create(pool, FencingGuardOptions.defaults().lockTimeout(Duration.ofMillis(1)));

        assertFails(hasty.advance(resource, token(2)), Kind.TRANSIENT, "still open");

        end.tryEmitEmpty();
        assertThat(write.join()).isOne();
        await(hasty.advance(resource, token(2)));
    }

    @Test
    @DisplayName("E13: the next holder ends the transaction of a holder that is idle after its lease")
    void endsAPausedHolder() {
        LockClient locks = LockClient.create(InMemoryLockBackend.create());
        Lease lease = await(locks.acquire(
                LockRequest.of(resource).leaseTime(Duration.ofSeconds(1)).withoutRenewal()));
        await(guard.advance(resource, lease.token()));
        Connection paused = await(Mono.from(factory(database).create()));
        await(Mono.from(paused.beginTransaction())
                .then(MySqlFencingGuard.create(
                                pool, FencingGuardOptions.defaults().idleInTransactionTimeout(Duration.ofHours(1)))
                        .check(paused))
                .then(increment(paused))
                .contextWrite(lease::putInto));

        await(guard.advance(resource, token(lease.token().value() + 1)));

        assertThatThrownBy(() -> await(execute(paused, "COMMIT"))).isInstanceOf(RuntimeException.class);
        assertThat(quantity()).isZero();
        await(locks.close());
    }

    @Test
    @DisplayName("E13: the session of a committed check is never ended, whoever locks the fence")
    void sparesTheSessionOfAnEarlierCheck() {
        ConnectionPool one = pool(database, 1);
        FencingGuardOptions brief = FencingGuardOptions.defaults()
                .lockTimeout(Duration.ofMillis(1))
                .idleInTransactionTimeout(Duration.ofMillis(1));
        await(guard.advance(resource, token(1)));
        String session = await(on(
                one,
                connection -> Mono.from(connection.beginTransaction())
                        .then(MySqlFencingGuard.create(one, brief).check(connection, resource, token(1)))
                        .then(execute(connection, "COMMIT"))
                        .then(value(connection, "SELECT CONNECTION_ID()"))));
        Connection operator = await(Mono.from(factory(database).create()));
        await(Mono.from(operator.beginTransaction())
                .then(value(
                        operator, "SELECT token FROM fencing_guard WHERE resource = '" + resource + "' FOR UPDATE")));

        assertFails(MySqlFencingGuard.create(pool, brief).advance(resource, token(2)), Kind.TRANSIENT, "still open");

        await(Mono.from(operator.close()));
        assertThat(value(one, "SELECT CONNECTION_ID()")).isEqualTo(session);
    }

    @Test
    void reportsEachAdvanceAndRefusalOnce() {
        List<String> events = new CopyOnWriteArrayList<>();
        FencingGuardObserver observer = new FencingGuardObserver() {
            @Override
            public void advanced(String name, FencingToken token, Duration took) {
                events.add("advanced " + token.value());
            }

            @Override
            public void refused(StaleTokenException refusal) {
                events.add("refused " + refusal.presented());
            }
        };
        R2dbcFencingGuard observed =
                MySqlFencingGuard.create(pool, FencingGuardOptions.defaults().observer(observer));
        await(observed.advance(resource, token(2)));
        assertStale(observed.update(resource, token(1), increment(), statement -> statement), 2);
        assertThat(events).containsExactly("advanced 2", "refused 1");
    }
}
