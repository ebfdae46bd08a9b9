package io.reactivelock.speed.sale;

import static io.reactivelock.speed.sale.SaleForm.JPA;
import static io.reactivelock.speed.sale.SaleForm.JPA_REDISSON;
import static io.reactivelock.speed.sale.SaleForm.JPA_SAME_DATABASE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.speed.harness.Scenario;
import io.reactivelock.speed.harness.ScenarioResult;
import io.reactivelock.speed.harness.ScenarioResult.Figure;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SaleRatesTest {
    @Test
    void reportsTheMedianAndTheSpreadOfTheStarts() {
        Scenario scenario = SaleScenario.mySql();
        ScenarioResult.Builder answer = new ScenarioResult.Builder(scenario);

        new SaleRates(List.of(start(900), start(500), start(600)), Route.DIRECT).report(JPA, Load.HOT, answer);

        assertThat(answer.build().figures())
                .contains(
                        new Figure("16 on one item", "sales/s", JPA.title(), 600),
                        new Figure("16 on one item, relative to Redisson", "ratio", JPA.title(), 0.6),
                        new Figure("16 on one item, lowest start", "ratio", JPA.title(), 0.5),
                        new Figure("16 on one item, highest start", "ratio", JPA.title(), 0.9),
                        new Figure("16 on one item, CPU time of Redis", "microseconds per sale", JPA.title(), 10));
    }

    @Test
    void comparesAFormWithItsRivalInsteadOfItsBaseline() {
        ScenarioResult.Builder answer = new ScenarioResult.Builder(SaleScenario.mySql());

        new SaleRates(List.of(start(800), start(400), start(500)), Route.DIRECT)
                .reportBesideRival(JPA, JPA_SAME_DATABASE, Load.HOT, answer);

        assertThat(answer.build().figures())
                .containsExactly(
                        new Figure("16 on one item, relative to its rival", "ratio", JPA.title(), 1.25),
                        new Figure("16 on one item, relative to its rival, lowest start", "ratio", JPA.title(), 1),
                        new Figure("16 on one item, relative to its rival, highest start", "ratio", JPA.title(), 2));
    }

    private static SaleRun.Start start(long sales) {
        return new SaleRun.Start(
                new WarmUp(0, List.of()),
                List.of(
                        turn(JPA, Route.DIRECT, sales),
                        turn(JPA, Route.DELAYED, 1),
                        turn(JPA_SAME_DATABASE, Route.DIRECT, 400),
                        turn(JPA_REDISSON, Route.DIRECT, 1_000)));
    }

    private static Turn turn(SaleForm form, Route route, long sales) {
        return new Turn(form, route, Load.HOT, sales, 1, 0, Map.of(Cost.REDIS_CPU, 6_000.0));
    }
}
