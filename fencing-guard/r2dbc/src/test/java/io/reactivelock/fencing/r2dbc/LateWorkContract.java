package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Objects;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** Work that continues after its call has failed. */
@SuppressWarnings("this-escape") // the fields use only final methods of the base
public abstract class LateWorkContract<D extends GuardDatabase> extends GuardContract<D> {
    private final GuardSubject single = single(database);

    protected LateWorkContract(GuardPair<D> pair) {
        super(pair);
    }

    @BeforeEach
    void advance() {
        await(guard.advance(resource, first));
    }

    /** A call that runs work in a transaction. */
    enum Call {
        WRITE,
        WRITE_ONCE,
        ONCE
    }

    @ParameterizedTest
    @EnumSource
    void workThatHasTimedOutWritesNothingLater(Call call) { // E1, T6
        AtomicReference<GuardSession> kept = new AtomicReference<>();

        assertThat(failure(run(
                        call,
                        it -> it.run("SELECT 1")
                                .doOnSuccess(done -> kept.set(it))
                                .then(Mono.error(new TimeoutException())))))
                .isInstanceOf(TimeoutException.class);

        failure(insert(Objects.requireNonNull(kept.get())));
        assertRepeatable(call);
    }

    @ParameterizedTest
    @EnumSource
    void workThatHasFailedEarlyWritesNothingLater(Call call) { // E1, T6
        Sinks.Empty<Void> rest = Sinks.empty();

        assertThat(failure(run(call, it -> {
                    start(it.run("SELECT 1").then(insert(it)).doFinally(signal -> rest.tryEmitEmpty()));
                    return Mono.error(new IllegalStateException("declined"));
                })))
                .hasMessage("declined");

        await(rest.asMono());
        assertRepeatable(call);
    }

    @ParameterizedTest
    @EnumSource
    void aTimeoutOfTheWorkEndsItsStatementOnTheServer(Call call) { // T4
        Sinks.Empty<Void> timeout = Sinks.empty();
        long session = sessionOf(single);
        Mono<Void> late = start(
                run(call, it -> insert(it).then(it.run(database.sleep(600))).timeout(timeout.asMono())));
        database.awaitSleeping(1);

        timeout.tryEmitEmpty();

        try {
            assertThat(failure(late)).isInstanceOf(TimeoutException.class);
            assertRepeatable(call);
        } catch (AssertionError | RuntimeException e) {
            database.kill(session); // the next test must not meet the statement
            throw e;
        }
    }

    private void assertRepeatable(Call call) {
        assertThat(written()).isZero();
        await(run(call, this::insert));
        assertThat(written()).isOne();
    }

    private Mono<Void> run(Call call, Function<GuardSession, Mono<Void>> work) {
        return switch (call) {
            case WRITE -> single.write(resource, first, work);
            case WRITE_ONCE -> single.writeOnce(resource, first, "id", work);
            case ONCE -> single.once(resource).maxWait(PATIENCE).run("id", work);
        };
    }
}
