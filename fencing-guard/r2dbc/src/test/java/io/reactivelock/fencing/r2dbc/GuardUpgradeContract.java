package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.fencing.r2dbc.Database.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuard;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Not for hostile sessions: the functions of the first release use the session's search_path. */
public abstract class GuardUpgradeContract extends GuardContract {
    private final Database own = Database.empty(POSTGRES.server());
    private final GuardSubject upgraded = opened(own, Map.of());

    protected GuardUpgradeContract(GuardSubject.Driver driver) {
        super(driver);
    }

    @AfterEach
    void drop() {
        own.execute("DROP SCHEMA " + own.schema() + " CASCADE");
    }

    @Test
    void verifiesAndWritesAfterReleasedInstancesRestart() {
        FencingToken token = Database.token(33);
        GuardVersion.FIRST.start(own);
        assertThatThrownBy(() -> upgraded.verifySchema().block(PATIENCE)).hasMessageContaining("run createSchema()");
        upgraded.createSchema().block(PATIENCE);
        GuardVersion.startAll("THIRD FIRST", own);

        upgraded.verifySchema().then(upgraded.advance("a", token)).block(PATIENCE);

        assertThat(upgraded.write("a", token, session -> Mono.just("done")).block(PATIENCE))
                .isEqualTo("done");
    }

    @Test
    void fencesOffWithoutAnUpgradeOfTheSchema() { // O4
        FencingToken token = Database.token(33);
        GuardVersion.SECOND.start(own);
        upgraded.advance("a", token).block(PATIENCE);

        assertThat(upgraded.fenceOff("a", 33).block(PATIENCE)).isTrue();

        assertThat(upgraded.highestToken("a").block(PATIENCE)).isEqualTo(new FencingToken(33, FencingGuard.NOBODY));
        allFail(
                Flux.just(
                        upgraded.advance("a", token),
                        upgraded.update("a", token, "DELETE FROM fencing_guard_operation")),
                GuardContract::stale);
        upgraded.advance("a", Database.token(34)).block(PATIENCE);
    }
}
