package io.reactivelock.fencing.r2dbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.fencing.FencingGuardException.Kind;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Mono;

/** The connection that the work receives, which is usable only until the work ends. */
@SuppressWarnings("this-escape") // the fields use only final methods of the base
public abstract class HandleContract<D extends GuardDatabase> extends GuardContract<D> {
    private final GuardSubject single = single(database);

    protected HandleContract(GuardPair<D> pair) {
        super(pair);
    }

    @BeforeEach
    void advance() {
        await(guard.advance(resource, first));
    }

    @ParameterizedTest
    @EnumSource
    void aStatementAfterSuccessfulWorkIsRefusedInTheNextHoldersTransaction(Call call) { // E22
        GuardSession kept = Objects.requireNonNull(await(run(call, Mono::just)));

        await(single.write(
                resource,
                second,
                next -> blocking(() -> assertFails(insert(kept), Kind.PERMANENT, resource, "the work has ended"))));

        assertThat(written()).isZero();
    }

    @ParameterizedTest
    @EnumSource
    void theCommitIncludesAStatementThatIsRunningAtTheEndOfTheWork(Call call) { // E22
        GuardSession blocker = lockRow();

        Mono<String> result = start(run(call, it -> {
            start(incrementRow(it));
            return Mono.just("done");
        }));
        database.awaitBlocked("UPDATE balance", 1);
        await(blocker.commit());

        assertThat(await(result)).isEqualTo("done");
        assertThat(amount()).isEqualTo(2);
    }

    @Test
    void aStatementThatOutlastsTheReplyTimeoutFailsTheCallAndIsStopped() { // E22, T4
        await(single.advance(resource, first)); // connects without the short timeout
        GuardSubject hasty = single.with(SHORT_WAIT.replyTimeout(Duration.ofSeconds(3)));

        Mono<String> write = hasty.write(
                resource,
                first,
                it -> insert(it).then(Mono.fromSupplier(() -> {
                    start(it.run(database.sleep(600)));
                    return "done";
                })));

        assertFails(write, Kind.TRANSIENT);
        await(guard.advance(resource, second));
        assertThat(written()).isZero();
    }

    @ParameterizedTest
    @EnumSource
    void workThatDropsTheRefusalOfABeginDoesNotCommit(Call call) { // E22
        Mono<Void> result = run(call, it -> insert(it).then(it.begin().onErrorComplete()));

        assertFails(result, Kind.PERMANENT, "only the guard");
        assertThat(written()).isZero();
    }

    @ParameterizedTest
    @EnumSource
    void workThatClosesItsConnectionKeepsItsTransaction(Call call) { // E22
        await(run(call, it -> insert(it).then(it.close()).then(insert(it))));

        assertThat(written()).isEqualTo(2);
    }

    @ParameterizedTest
    @EnumSource
    void noStatementCommitsAfterACommitInTheWorksOwnSql(Call call) { // E5, E22
        assertFails(run(call, it -> it.run("COMMIT").then(insert(it))), Kind.PERMANENT, "ended the transaction");

        assertThat(written()).isZero();
    }

    private GuardSession lockRow() {
        database.execute("INSERT INTO balance VALUES ('" + resource + "', 0, 0)");
        GuardSession blocker = begin(READ_COMMITTED);
        await(incrementRow(blocker));
        return blocker;
    }

    private Mono<Void> incrementRow(GuardSession session) {
        return session.run("UPDATE balance SET amount = amount + 1 WHERE resource = '" + resource + "'");
    }

    private long amount() {
        return database.number("SELECT amount FROM balance WHERE resource = '" + resource + "'");
    }

    private <T> Mono<T> run(Call call, Function<GuardSession, Mono<T>> work) {

        return switch (call) {
            case WRITE -> single.write(resource, first, work);
            case WRITE_ONCE -> single.writeOnce(resource, first, "id", work);
            case ONCE -> single.once(resource).run("id", work);
        };
    }

    /** A call that runs work in a transaction. */
    enum Call {
        WRITE,
        WRITE_ONCE,
        ONCE
    }
}
