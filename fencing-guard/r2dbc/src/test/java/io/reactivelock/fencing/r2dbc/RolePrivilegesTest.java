package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.fencing.r2dbc.Terminal.ENDED;
import static io.reactivelock.fencing.r2dbc.Terminal.OK;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

/** Tests the role setups of managed PostgreSQL services. */
class RolePrivilegesTest extends EntryFixture {
    @ParameterizedTest
    @ValueSource(strings = {"fencing_guard_terminate", "fencing_guard_terminate_as_login"})
    void anUnprivilegedRoleCannotTerminateSessionsOfItsLoginRole(String function) {
        String anonymous = role("anon");
        String gateway = gatewayTo(anonymous + ", " + app);
        Terminal bystander = open(login(gateway));

        assertThat(open(login(gateway))
                        .ask("SET ROLE " + anonymous, "SELECT " + function + "(" + bystander.pid() + ")"))
                .isEqualTo("null");

        assertThat(bystander.ask(UNITS)).isEqualTo("100");
    }

    @Test
    void aRoleThatMayUpdateFencesTerminatesAStaleHolderAndKeepsItsRole() {
        String gateway = gatewayTo(app);
        Terminal holder = open(login(gateway));
        assertThat(holder.ask("SET ROLE " + app, "BEGIN", ENTER, SELL)).isEqualTo(OK);
        Terminal successor = open(login(gateway));

        assertThat(successor.ask("SET ROLE " + app, "BEGIN", ADVANCE, "SELECT current_user::text"))
                .isEqualTo(app);

        assertThat(successor.ask("COMMIT", "SELECT current_user::text")).isEqualTo(app);
        assertThat(holder.ask("COMMIT")).isEqualTo(ENDED);
    }

    @Test
    void theScriptDoesNotRestoreRevokedPrivileges() {
        database.execute("REVOKE EXECUTE ON ALL ROUTINES IN SCHEMA " + database.schema() + " FROM PUBLIC");

        install();

        assertThat(open().ask("SELECT count(*) FROM pg_proc WHERE has_function_privilege(oid, 'EXECUTE')"
                        + " AND pronamespace = current_schema()::regnamespace"))
                .isEqualTo("0");
    }

    @Test
    void theScriptNamesAWorkingFixAfterARotationOfUsers() {
        Duration patience = PATIENT.replyTimeout();
        String clone = role("clone");
        database.execute(
                "DROP SCHEMA %1$s CASCADE; CREATE SCHEMA %1$s; GRANT ALL ON SCHEMA %1$s TO %2$s; GRANT %2$s TO %3$s"
                        .formatted(database.schema(), app, clone));
        R2dbcFencingGuard.create(login(app), PATIENT).createSchema().block(patience);
        Mono<Void> rotated = R2dbcFencingGuard.create(login(clone), PATIENT).createSchema();
        String fix = "ALTER ROLE " + clone + " SET role = " + app;

        assertThatThrownBy(() -> rotated.block(patience)).hasMessageContaining(fix);

        database.execute(fix);
        rotated.block(patience);
    }

    /** Creates a login role that has no privileges until it switches to one of the given roles, as PostgREST does. */
    private String gatewayTo(String roles) {
        String gateway = role("gateway");
        database.execute("ALTER ROLE " + gateway + " NOINHERIT; GRANT " + roles + " TO " + gateway);
        return gateway;
    }
}
