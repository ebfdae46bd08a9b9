package io.reactivelock.fencing.mysql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

class EnforceTest extends Shop {
    private R2dbcFencingGuard owner;

    @BeforeAll
    void enforceStock() {
        owner = MySqlFencingGuard.create(pool(server().rootIn(database), 4));
    }

    /** Creates an enforced table with the rows of this test's resource and of resource "item:0". */
    private String enforced() {
        String table = "`my stock " + id + "`";
        run("CREATE TABLE " + table + " " + STOCK);
        run("INSERT INTO " + table + " (id) VALUES (0), (" + id + ")");
        await(Flux.range(0, 3)
                .flatMap(each -> owner.enforce(table, "CONCAT('item:', id)"))
                .then());
        await(guard.advance(resource, token(1)));
        return table;
    }

    private static void assertUnguarded(Mono<?> write) {
        assertThatThrownBy(() -> await(write)).hasMessageContaining("did not pass the guard");
    }

    @Test
    @DisplayName("E17: an enforced table accepts only the rows of the resource that this transaction has checked")
    void rejectsUnguardedWrites() {
        String table = enforced();
        ConnectionPool one = pool(database, 1);
        R2dbcFencingGuard single = MySqlFencingGuard.create(one);
        String update = "UPDATE " + table + " SET quantity = quantity + 1 WHERE id = ";
        await(single.advance("item:0", token(1)).then(single.write("item:0", token(1), c -> execute(c, update + 0))));

        assertThatResult(single.write(resource, token(1), c -> execute(c, update + id)))
                .isEqualTo(1L);
        assertThatResult(single.update(resource, token(1), update + id, s -> s)).isEqualTo(1L);
        for (String sql : List.of(
                update + 0,
                "UPDATE " + table + " SET id = -1 WHERE id = " + id,
                "INSERT INTO " + table + " (id) VALUES (-1)",
                "DELETE FROM " + table)) {
            assertUnguarded(single.write(resource, token(1), c -> execute(c, sql)));
            assertUnguarded(single.update(resource, token(1), sql, s -> s));
        }
        await(single.write(resource, token(1), c -> execute(c, update + id)));
        assertUnguarded(on(one, c -> execute(c, update + id)));
        assertThat(value("SELECT SUM(quantity) FROM " + table)).isEqualTo("4");

        await(owner.lift(table).then(owner.lift(table)));
        run(update + id);
    }

    @Test
    @DisplayName("E17: the caller's transaction passes only while the caller has set the session variable")
    void admitsACallerThatNamesItsTransaction() {
        String update = "UPDATE " + enforced() + " SET quantity = 1 WHERE id = " + id;
        Connection own = await(Mono.from(factory(database).create()));
        Mono<Void> check = execute(own, "BEGIN").then(guard.check(own, resource, token(1)));

        assertUnguarded(check.then(execute(own, update)));
        await(execute(own, "SET @fencing_guard_check = UUID_SHORT()"));
        assertUnguarded(execute(own, update));
        assertThatResult(check.then(execute(own, update))).isEqualTo(1L);
        assertUnguarded(execute(own, "ROLLBACK").then(execute(own, update)));
        await(Mono.from(own.close()));
    }

    @Test
    @DisplayName("E17: a changed expression replaces the old one, and a wrong one changes nothing")
    void changesTheExpression() {
        String table = enforced();
        Mono<Long> ofOtherRow = guard.update(resource, token(1), "UPDATE " + table + " SET quantity = 1", s -> s);
        assertFails(owner.enforce(table, "missing"), Kind.PERMANENT, "missing");
        run("ALTER TABLE " + table + " DROP COLUMN note");
        assertUnguarded(ofOtherRow);
        await(owner.enforce(database.name() + "." + table, "'" + resource + "'"));
        assertThatResult(ofOtherRow).isEqualTo(2L);
    }
}
