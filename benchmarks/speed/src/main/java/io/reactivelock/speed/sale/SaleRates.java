package io.reactivelock.speed.sale;

import io.reactivelock.speed.harness.Ratios;
import io.reactivelock.speed.harness.ScenarioResult;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/**
 * The rates of one route, with their profiles. Each figure is the median of the starts.
 *
 * @param starts the result of each start
 * @param route the route whose turns count
 */
record SaleRates(List<SaleRun.Start> starts, Route route) {
    /** Returns a form's rate relative to another in each start. The median of the paired turns counts. */
    List<Double> ratios(SaleForm form, SaleForm other, Load load) {
        return starts.stream()
                .map(start -> Ratios.medianRatio(rates(turns(start, form, load)), rates(turns(start, other, load))))
                .toList();
    }

    void report(SaleForm form, Load load, ScenarioResult.Builder answer) {
        String metric = load.title();
        answer.figure(metric, "sales/s", form.title(), rate(form, load));
        costs(form, load)
                .forEach((cost, perSale) ->
                        answer.figure(metric + ", " + cost.title(), cost.unit(), form.title(), perSale));
        answer.figure(metric + ", JIT compiler at work", "percent of the time", form.title(), compiling(form, load));
        if (form != form.baseline()) {
            answer.spread(metric + ", relative to Redisson", metric, form.title(), ratios(form, form.baseline(), load));
        }
    }

    void reportBesideRival(SaleForm form, SaleForm rival, Load load, ScenarioResult.Builder answer) {
        String metric = load.title() + ", relative to its rival";
        answer.spread(metric, metric, form.title(), ratios(form, rival, load));
    }

    /** Returns the sales per second. */
    double rate(SaleForm form, Load load) {
        return median(form, load, turns -> Ratios.median(rates(turns)));
    }

    /** Returns the costs of one sale. */
    Map<Cost, Double> costs(SaleForm form, Load load) {
        Map<Cost, Double> costs = new EnumMap<>(Cost.class);
        for (Cost cost : turns(starts.get(0), form, load).get(0).costs().keySet()) {
            costs.put(cost, median(form, load, turns -> perSale(turns, cost)));
        }
        return costs;
    }

    /** Returns the percentage of the measured time in which the JIT compiler worked. */
    double compiling(SaleForm form, Load load) {
        return 100 * median(form, load, turns -> sum(turns, Turn::compilerSeconds) / sum(turns, Turn::seconds));
    }

    private double median(SaleForm form, Load load, Function<List<Turn>, Double> ofStart) {
        return Ratios.median(starts.stream()
                .map(start -> turns(start, form, load))
                .map(ofStart)
                .toList());
    }

    private List<Turn> turns(SaleRun.Start start, SaleForm form, Load load) {
        return start.turns().stream()
                .filter(turn -> turn.form() == form && turn.route() == route && turn.load() == load)
                .toList();
    }

    private static List<Double> rates(List<Turn> turns) {
        return turns.stream().map(Turn::rate).toList();
    }

    private static double perSale(List<Turn> turns, Cost cost) {
        return sum(turns, turn -> Objects.requireNonNull(turn.costs().get(cost)))
                / sum(turns, turn -> (double) turn.sales());
    }

    private static double sum(List<Turn> turns, ToDoubleFunction<Turn> value) {
        return turns.stream().mapToDouble(value).sum();
    }
}
