package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.fencing.r2dbc.Database.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException.Kind;
import java.util.Map;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

class FenceOffTest extends FenceOffContract {
    FenceOffTest() {
        super(R2dbcSubject::open);
    }

    /** Sends the text that psql makes of its variables: each is a quoted literal without a type. */
    @Test
    void aScriptWritesToAnEnforcedTableUntilItIsFencedOff() {
        database.execute("CREATE TABLE report (name text)");
        guard.enforce("report", "name").then(guard.advance(resource, first)).block(PATIENCE);
        script(first).block(PATIENCE);

        guard.fenceOff(resource, 33).block(PATIENCE);

        allFail(Flux.just(script(first)), e -> assertState(e, "FG001"));
        allFail(Flux.just(connect(guard).run(insert())), e -> assertState(e, "FG005"));
        script(second).block(PATIENCE);
        assertThat(database.number("SELECT count(*) FROM report")).isEqualTo(2);
    }

    @Test
    void aDeletedFenceStillRejectsItsTokens() {
        Database own = Database.create(POSTGRES.server());
        GuardSubject cleaned = opened(own, Map.of());
        cleaned.advance(resource, first).then(cleaned.fenceOff(resource, 40)).block(PATIENCE);

        own.execute("DELETE FROM fencing_guard WHERE resource <> ''");

        allFail(Flux.just(cleaned.advance(resource, Database.token(40))), GuardContract::stale);
        cleaned.advance(resource, Database.token(41)).block(PATIENCE);
    }

    @Test
    void refusesToWaitForItsOwnWrite() {
        guard.advance(resource, first).block(PATIENCE);

        allFail(
                Flux.just(guard.write(resource, first, session -> guard.fenceOff(resource, 33))),
                e -> assertKind(e, Kind.PERMANENT));
    }

    private Mono<Void> script(FencingToken token) {
        GuardSession session = connect(guard);
        String check = "SELECT fencing_guard_check('%s', '%d', '%s', 5000, 30000)";
        return session.run("BEGIN")
                .then(session.run(check.formatted(resource, token.value(), token.holder())))
                .then(session.run(insert()))
                .then(session.run("COMMIT"));
    }

    private String insert() {
        return "INSERT INTO report VALUES ('" + resource + "')";
    }
}
