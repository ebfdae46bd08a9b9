package io.reactivelock.speed.sale;

import io.reactivelock.speed.harness.Bench;
import io.reactivelock.speed.harness.Key;
import io.reactivelock.speed.harness.Question;
import io.reactivelock.speed.harness.QuestionResult;
import io.reactivelock.speed.harness.Ratios;
import java.util.EnumMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** The question for the rate of a sale in plain JDBC, with our blocking setups and with their rivals. */
public final class RivalsQuestion implements Question {
    /** Our setups, each with the one that its user would pick instead. */
    private static final Map<SaleForm, SaleForm> RIVALS =
            new EnumMap<>(Map.of(SaleForm.JDBC, SaleForm.OWN_FENCE, SaleForm.STARTER, SaleForm.SPRING_INTEGRATION));

    private final Lineup lineup;

    private RivalsQuestion(String name, Product product) {
        this.lineup = new Lineup(name, "Rivals", product, SaleForm.onPlainJdbc());
    }

    /** Returns the question with the stock in PostgreSQL. */
    public static RivalsQuestion postgres() {
        return new RivalsQuestion("rivals", Product.POSTGRESQL);
    }

    /** Returns the question with the stock in MariaDB. */
    public static RivalsQuestion mariaDb() {
        return new RivalsQuestion("rivals-mariadb", Product.MARIADB);
    }

    @Override
    public String name() {
        return lineup.name();
    }

    @Override
    public String title() {
        return "A blocking sale on " + lineup.product().title() + " beside its rivals";
    }

    @Override
    public Set<Key> keys() {
        return Load.TIMED.stream()
                .flatMap(load -> RIVALS.keySet().stream().map(form -> key(form, load)))
                .collect(Collectors.toSet());
    }

    private Key key(SaleForm form, Load load) {
        return Key.valueOf("RIVALS_" + lineup.product().name() + "_" + form.name() + "_" + load.name());
    }

    @Override
    public boolean isQuick() {
        return false;
    }

    @Override
    public QuestionResult answer(Bench bench) {
        SaleRun run = SaleRun.measure(bench, lineup, Set.of(Route.DIRECT));
        SaleRates rates = new SaleRates(run.starts(), Route.DIRECT);
        QuestionResult.Builder answer = new QuestionResult.Builder(this);
        for (Load load : Load.TIMED) {
            lineup.forms().stream().filter(form -> form.bears(load)).forEach(form -> rates.report(form, load, answer));
            RIVALS.forEach((form, rival) -> {
                rates.reportBesideRival(form, rival, load, answer);
                answer.value(key(form, load), Ratios.median(rates.ratios(form, rival, load)));
            });
        }
        run.notes(bench.plan().sale().warmUpLimit()).forEach(answer::note);
        return answer.build();
    }
}
