package io.reactivelock.upgrades;

import static io.reactivelock.upgrades.application.Scenario.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.upgrades.application.Payments;
import io.reactivelock.upgrades.application.Scenario;
import io.reactivelock.upgrades.application.SqlApplication;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import reactor.core.publisher.Mono;

/** Adds the checks of the guard tables, which PostgreSQL and MySQL share. */
abstract class SqlStoreContract<A extends SqlApplication> extends StoreContract<A> {
    SqlStoreContract(String store, Class<A> application, String backend) {
        super(store, application, backend, "fencing-guard");
    }

    /** Runs a statement without the guard. */
    abstract void execute(String sql) throws SQLException;

    /** An upgrade may add columns and rows. */
    final void assertKeepsValues(List<List<String>> stored) throws Exception {
        List<List<String>> upgraded = rows();
        for (List<String> expected : stored) {
            assertThat(upgraded)
                    .filteredOn(row -> row.containsAll(expected))
                    .as("the row %s after the upgrade", expected)
                    .hasSize(1);
        }
    }

    @Override
    void check(String part, A today) throws Exception {
        switch (part) {
            case "fences" -> {
                checkGuardTables(today.guard());
                super.check(part, today);
            }
            case "results" ->
                assertThat(Scenario.OPERATIONS)
                        .map(operation -> today.remember(operation, "second"))
                        .containsOnly("first");
            case "row-fences" -> checkFormerRowFence(today.guard());
            case "responses" -> checkResponses(today);
            case "canonical-responses" -> checkCanonicalResponse(today);
            case "credentials" -> checkCredentials(today);
            default -> super.check(part, today);
        }
    }

    private void checkGuardTables(R2dbcFencingGuard guard) {
        Function<String, String> run = operation ->
                await(guard.writeOnce(Scenario.RESOURCE, Scenario.FENCE, operation, connection -> Mono.just("ran"))
                        .defaultIfEmpty("skipped"));
        assertThat(Scenario.OPERATIONS).map(run).as("done operations").containsOnly("skipped");
        assertThat(run.apply("new")).isEqualTo("ran");

        ScenarioChecks.assertStale(
                guard.advance(Scenario.DELETED, new FencingToken(1, Scenario.HOLDER)), Scenario.FLOOR.value());
        assertThatThrownBy(() -> execute("UPDATE stock SET amount = 0"), "an unguarded write to an enforced table")
                .isInstanceOfSatisfying(
                        SQLException.class,
                        refusal -> assertThat(refusal.getSQLState()).startsWith("FG"));
    }

    /** A row with the two columns of a former row fence is written under the fence table, and keeps their values. */
    private void checkFormerRowFence(R2dbcFencingGuard guard) throws Exception {
        String stored = account();
        assertThat(stored).contains("ada", "fence_holder", String.valueOf(Scenario.TOKEN));
        FencingToken next = new FencingToken(Scenario.TOKEN + 1, Scenario.HOLDER);
        Function<FencingToken, Mono<Long>> rename =
                token -> guard.update("account:ada", token, "UPDATE account SET name = 'eve'", statement -> statement);

        await(guard.advance("account:ada", next));
        ScenarioChecks.assertStale(rename.apply(Scenario.FENCE), next.value());
        assertThat(await(rename.apply(next))).isOne();

        assertThat(account()).isEqualTo(stored.replaceFirst("ada", "eve"));
    }

    private String account() throws Exception {
        return rows().stream()
                .filter(row -> row.getFirst().equals("account"))
                .toList()
                .toString();
    }

    private static void checkResponses(SqlApplication today) {
        try (Payments payments = new Payments(today, "second")) {
            for (String caller : Payments.CALLERS) {
                assertThat(payments.post(caller, Payments.KEY, Payments.ORDER))
                        .as("a retry by '%s'", caller)
                        .isEqualTo(reply("first", true));
                assertThat(payments.post(caller, Payments.KEY, "{}").status())
                        .as("another request with the stored key")
                        .isEqualTo(422);
                assertThat(payments.post(caller, "new", Payments.ORDER)).isEqualTo(reply("second", false));
            }
        }
    }

    private static void checkCanonicalResponse(SqlApplication today) {
        try (Payments payments = new Payments(today, "second")) {
            assertThat(payments.post("", Payments.KEY_OF_EQUAL_JSON, Payments.ORDER))
                    .as("a retry with equal JSON in other bytes")
                    .isEqualTo(reply("first", true));
        }
    }

    private static void checkCredentials(SqlApplication today) {
        try (Payments payments = new Payments(today, "second")) {
            Function<Map<String, String>, Payments.Reply> post =
                    headers -> payments.post("", Payments.KEY_WITH_CREDENTIALS, Payments.ORDER, headers);

            assertThat(post.apply(Payments.CREDENTIALS))
                    .as("a retry with the stored credentials")
                    .isEqualTo(reply("first", true));
            assertThat(post.apply(Map.of("Authorization", "Bearer bob")).status())
                    .as("another user with the stored key")
                    .isEqualTo(422);
        }
    }

    private static Payments.Reply reply(String run, boolean isReplayed) {
        List<String> links = List.of("</payments/" + run + ">", "</orders/81>");
        return new Payments.Reply(201, links, Payments.receipt(run), isReplayed);
    }
}
