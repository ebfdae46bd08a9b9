package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

/** A write that takes effect once, however often it is sent. */
@SuppressWarnings("this-escape") // the fields use only final methods of the base
public abstract class WriteOnceContract<D extends GuardDatabase> extends GuardContract<D> {
    final TcpProxy proxy = proxy();

    protected WriteOnceContract(GuardPair<D> pair) {
        super(pair);
    }

    @Test
    void skipsARepeatAndReturnsNoValue() { // E9
        await(guard.advance(resource, first));

        assertThat(await(add("pay", first))).isEqualTo("done");
        assertThat(add("pay", first).blockOptional(PATIENCE)).isEmpty();
        assertThat(await(add("refund", first))).isEqualTo("done");
        assertThat(written()).isEqualTo(2);
    }

    @Test
    void skipsARepeatOfALaterHolder() { // E9
        await(guard.advance(resource, first));
        await(add("pay", first));

        assertThat(await(add("pay", second))).isNull();
        await(guard.advance(resource, second));
        assertThat(await(add("pay", second))).isNull();
        assertThat(written()).isEqualTo(1);
        assertThat(database.number("SELECT token FROM fencing_guard_operation WHERE resource = '" + resource + "'"))
                .isEqualTo(33);
    }

    @Test
    void acceptsTheLongestNamesInAnyScript() { // E9
        String longest = "\u20ac".repeat(476) + resource.substring(0, 36);
        String start = "\u6f22".repeat(511);
        await(guard.advance(longest, first));

        for (String operation : List.of(start + "1", start + "2")) {
            assertThat(await(guard.<String>writeOnce(longest, first, operation, connection -> Mono.just("done"))))
                    .isEqualTo("done");
            assertThat(guard.writeOnce(longest, first, operation, connection -> Mono.just("done"))
                            .blockOptional(PATIENCE))
                    .isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"--", "/./", "'", "''", "\\", "\\'", "'); COMMIT; --", "$1", "$$", "?", "/*", "\n", "\u20ac"})
    void keepsTheTextOfAResourceAndAnOperation(String odd) { // E9
        await(guard.advance(resource + odd, first));
        Mono<String> write = guard.writeOnce(resource + odd, first, odd, connection -> Mono.just("done"));

        assertThat(await(write)).isEqualTo("done");
        assertThat(write.blockOptional(PATIENCE)).isEmpty();
        await(guard.advance(resource + odd, second));
        assertThat(stale(failure(write)).resource()).isEqualTo(resource + odd);
    }

    @Test
    void rejectsAStaleTokenEvenForARepeat() { // E1, E9
        await(guard.advance(resource, first));
        await(add("pay", first));
        await(guard.advance(resource, second));

        assertStale(add("pay", first), 34);
        assertStale(add("another", first), 34);
    }

    @Test
    void keepsTheIdsOfResourcesApart() { // E9
        String other = Database.resource();
        await(guard.advance(resource, first));
        await(guard.advance(other, first));

        await(add("pay", first));
        assertThat(await(guard.<String>writeOnce(other, first, "pay", it -> Mono.just("done"))))
                .isEqualTo("done");
    }

    @Test
    void storesNoIdForFailedWork() { // E9
        await(guard.advance(resource, first));

        assertThat(failure(guard.writeOnce(
                        resource, first, "pay", it -> insert(it).then(Mono.error(new IllegalStateException("work"))))))
                .hasMessage("work");
        assertState(
                failure(guard.writeOnce(
                        resource, first, "pay", it -> insert(it, "a").then(insert(it, "a")))),
                database.uniqueViolation());
        assertThat(failure(guard.writeOnce(resource, first, "pay", it -> {
                    throw new IllegalStateException("assembly");
                })))
                .hasMessage("assembly");
        assertThat(await(add("pay", first))).isEqualTo("done");
        assertThat(written()).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"read committed", "repeatable read", "serializable"})
    void aRepeatWaitsForTheRunningAttempt(String isolation) { // E9
        await(guard.advance(resource, first));
        GuardSession trying = checked(resource, first);
        await(insert(trying));
        await(trying.run("INSERT INTO fencing_guard_operation (resource, operation, token, done_at) VALUES ('"
                + resource + "', 'pay', 33, now())"));
        GuardSubject strict = at(isolation);
        Mono<String> repeat = start(add(strict, "pay", first));
        database.awaitBlocked("fencing_guard_check_once", 1);

        await(trying.commit());

        // Above READ COMMITTED, the snapshot predates the first attempt's commit, so the repeat must be retried.
        Mono<String> again = repeat.onErrorResume(FencingGuardException.class, e -> {
            assertKind(e, Kind.TRANSIENT);
            return add(strict, "pay", first);
        });
        assertThat(again.blockOptional(PATIENCE)).isEmpty();
        assertThat(written()).isEqualTo(1);
    }

    @ParameterizedTest
    @EnumSource
    void hasOneEffectIfTheCommitIsCut(Cut cut) { // E9
        GuardSubject over = behind(proxy, 2);
        int operations = 0;
        for (int bytes : database.commitCuts()) {
            operations++;
            String operation = "pay" + bytes;
            FencingToken earlier = Database.token(100L + 2L * bytes);
            FencingToken later = Database.token(101L + 2L * bytes);
            await(over.advance(resource, earlier));
            assertFails(
                    over.writeOnce(
                            resource,
                            earlier,
                            operation,
                            it -> insert(it).then(Mono.fromRunnable(() -> proxy.cutAfterRequestBytes(bytes, cut)))),
                    Kind.UNKNOWN);
            proxy.heal();

            await(over.advance(resource, later).then(add(over, operation, later)));
            assertThat(written()).describedAs("cut after %d bytes", bytes).isEqualTo(operations);
        }
    }

    @ParameterizedTest
    @EnumSource
    void hasOneEffectIfTheReplyIsLost(Cut cut) { // E9
        GuardSubject over = behind(proxy, 2);
        await(over.advance(resource, first));
        Mono<Void> write =
                over.writeOnce(resource, first, "pay", it -> insert(it).then(Mono.fromRunnable(proxy::swallowReplies)));
        Mono<Void> cutWhenCommitted = blocking(() -> {
            database.await(countWritten(), 1);
            proxy.cut(cut);
        });
        assertFails(Mono.when(write, cutWhenCommitted), Kind.UNKNOWN, "may have been committed");
        proxy.heal();

        assertThat(await(add(over, "pay", first))).isNull();

        await(over.advance(resource, second));
        assertThat(add(over, "pay", second).blockOptional(PATIENCE)).isEmpty();
        assertThat(written()).isEqualTo(1);
    }

    Mono<String> add(String operation, FencingToken token) {
        return add(guard, operation, token);
    }

    Mono<String> add(GuardSubject subject, String operation, FencingToken token) {
        return subject.writeOnce(resource, token, operation, it -> insert(it).thenReturn("done"));
    }
}
