package io.reactivelock.fencing.mysql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.postgresql.RowFence;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.testservers.MySqlDatabase;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

class SchemaTest extends Shop {
    @Test
    void namesTheRemedyForAMissingSchema() {
        R2dbcFencingGuard early = MySqlFencingGuard.create(pool(server().newDatabase(), 1));
        for (Mono<?> call : List.of(
                early.verifySchema(),
                early.advance(resource, token(1)),
                early.highestToken(resource),
                early.write(resource, token(1), this::increment))) {
            assertFails(call, Kind.PERMANENT, "createSchema()");
        }
    }

    @Test
    void createsTheSchemaConcurrently() {
        R2dbcFencingGuard fresh = MySqlFencingGuard.create(pool(server().newDatabase(), 4));
        await(Flux.range(0, 4)
                .flatMap(each -> fresh.createSchema().then(fresh.advance("item:" + each, token(1))))
                .then());
    }

    @Test
    void servesAUserWhoMayNotCreateAnything() {
        await(guard.advance(resource, token(1)));
        Sinks.Empty<Void> end = Sinks.empty();
        R2dbcFencingGuard limited =
                MySqlFencingGuard.create(pool(server().newUser(database, "SELECT, INSERT, UPDATE, EXECUTE"), 2));
        CompletableFuture<Long> write = openWrite(limited, token(1), end);
        await(limited.createSchema());
        end.tryEmitEmpty();
        assertThat(write.join()).isOne();
        assertFails(limited.enforce("stock", "CONCAT('item:', id)"), Kind.PERMANENT, "TRIGGER right");
        assertFails(limited.lift("stock"), Kind.PERMANENT, "TRIGGER right");
    }

    @Test
    void rejectsTablesWithoutTransactions() {
        MySqlDatabase other = server().newDatabase();
        other.execute("CREATE TABLE fencing_guard (id INT) ENGINE = MyISAM");
        assertFails(MySqlFencingGuard.create(pool(other, 1)).createSchema(), Kind.PERMANENT, "InnoDB");
        run("CREATE TABLE flat (id INT) ENGINE = MyISAM");
        assertFails(guard.enforce("flat", "id"), Kind.PERMANENT, "InnoDB");
        assertFails(guard.fenceRows(RowFence.of("flat", "id", "")), Kind.PERMANENT, "InnoDB");
    }

    @Test
    @DisplayName("E12, E19: no token up to a raised or cleaned fence passes, even for a new resource")
    void keepsAFloor() {
        MySqlDatabase other = server().newDatabase();
        R2dbcFencingGuard restored = MySqlFencingGuard.create(pool(other, 1));
        await(restored.createSchema().then(restored.advance("old", token(5))));

        other.execute("CALL fencing_guard_raise(10)");
        assertStale(restored.advance("old", token(10)), 10);
        assertStale(restored.advance("new", token(10)), 10);
        assertThatResult(restored.highestToken("new")).isNull();

        await(restored.advance(Map.of("old", token(20), "young", token(30), "stray", token(99))));
        other.execute("UPDATE fencing_guard SET advanced_at = '2000-01-01' WHERE resource <> 'young'");
        assertThat(other.execute("CALL fencing_guard_clean(86400)")).containsExactly("1");
        assertStale(restored.advance("old", token(20)), 20);
        await(restored.advance("old", token(31)));
    }

    @Test
    void rejectsBadArgumentsAtCallTime() {
        assertThatIllegalArgumentException().isThrownBy(() -> guard.advance("", token(1)));
        assertThatIllegalArgumentException().isThrownBy(() -> guard.advance("x".repeat(513), token(1)));
        assertThatIllegalArgumentException().isThrownBy(() -> guard.advance("x", token(Long.MAX_VALUE)));
        assertThatIllegalArgumentException().isThrownBy(() -> guard.fenceOff("x", 0));
        assertThatIllegalArgumentException().isThrownBy(() -> guard.writeOnce("x", token(1), "", this::increment));
        assertThatIllegalArgumentException().isThrownBy(() -> guard.lift("stock; DROP TABLE stock"));
        assertThatIllegalArgumentException().isThrownBy(() -> guard.enforce("stock", " "));
    }
}
