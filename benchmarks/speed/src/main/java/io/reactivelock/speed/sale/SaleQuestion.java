package io.reactivelock.speed.sale;

import io.reactivelock.speed.harness.Bench;
import io.reactivelock.speed.harness.Key;
import io.reactivelock.speed.harness.Question;
import io.reactivelock.speed.harness.QuestionResult;
import io.reactivelock.speed.harness.Ratios;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import reactor.core.publisher.Mono;

/**
 * The question for the rate of sales on one database, directly or behind a delay. A sale locks an item, reads and
 * writes its stock in one transaction, and unlocks.
 */
public final class SaleQuestion implements Question {
    private static final List<SaleForm> WITH_KEYS =
            List.of(SaleForm.REACTOR, SaleForm.VERTX, SaleForm.SPRING, SaleForm.JPA, SaleForm.SAME_DATABASE);

    private final Product product;
    private final Route route;
    private final Function<Bench, SaleRun> measure;

    private SaleQuestion(Product product, Route route) {
        this(product, route, bench -> SaleRun.measure(bench, Lineup.ofDrivers(product), Set.of(route)));
    }

    private SaleQuestion(Product product, Route route, Function<Bench, SaleRun> measure) {
        this.product = product;
        this.route = route;
        this.measure = measure;
    }

    /** Returns the question whose clients connect to PostgreSQL and Redis directly. */
    public static SaleQuestion direct() {
        return new SaleQuestion(Product.POSTGRESQL, Route.DIRECT);
    }

    /** Returns the question with a delay on each reply of PostgreSQL and Redis. */
    public static SaleQuestion delayed() {
        return new SaleQuestion(Product.POSTGRESQL, Route.DELAYED);
    }

    /** Returns the question with the stock in MySQL. */
    public static SaleQuestion mySql() {
        return new SaleQuestion(Product.MYSQL, Route.DIRECT);
    }

    /** Returns the question with the stock in MariaDB. */
    public static SaleQuestion mariaDb() {
        return new SaleQuestion(Product.MARIADB, Route.DIRECT);
    }

    /**
     * Returns the questions for one run. The first sale on a database then measures the routes of all its sales, so
     * that their JVM warms up only once. If that measurement fails, all of them report the failure.
     */
    public static List<Question> sharingJvms(List<Question> questions) {
        Map<Product, Set<Route>> routes = new EnumMap<>(Product.class);
        Map<Product, Mono<SaleRun>> runs = new EnumMap<>(Product.class);
        List<Question> sharing = new ArrayList<>();
        for (Question question : questions) {
            if (question instanceof SaleQuestion sale) {
                Set<Route> all = routes.computeIfAbsent(sale.product, first -> EnumSet.noneOf(Route.class));
                all.add(sale.route);
                Function<Bench, SaleRun> once = bench -> {
                    Mono<SaleRun> run =
                            Mono.fromSupplier(() -> SaleRun.measure(bench, Lineup.ofDrivers(sale.product), all));
                    return Objects.requireNonNull(runs.computeIfAbsent(sale.product, first -> run.cache())
                            .block());
                };
                sharing.add(new SaleQuestion(sale.product, sale.route, once));
            } else {
                sharing.add(question);
            }
        }
        return sharing;
    }

    @Override
    public String name() {
        return product.benchmark() + (route == Route.DELAYED ? "-delayed" : "");
    }

    @Override
    public String title() {
        return "A guarded sale on " + product.title() + (route == Route.DELAYED ? " with network delay" : "");
    }

    @Override
    public Set<Key> keys() {
        return route == Route.DELAYED
                ? Set.of(Key.SALE_DELAYED_ROUND_TRIP)
                : Load.TIMED.stream()
                        .flatMap(load -> formsWithKeys().stream().map(form -> key(form, load)))
                        .collect(Collectors.toSet());
    }

    private List<SaleForm> formsWithKeys() {
        return product == Product.POSTGRESQL && route == Route.DIRECT ? WITH_KEYS : List.of();
    }

    private static Key key(SaleForm form, Load load) {
        return Key.valueOf("SALE_" + form.name() + "_" + load.name());
    }

    @Override
    public boolean isQuick() {
        return false;
    }

    @Override
    public QuestionResult answer(Bench bench) {
        SaleRun run = measure.apply(bench);
        SaleRates rates = new SaleRates(run.starts(), route);
        QuestionResult.Builder answer = new QuestionResult.Builder(this);
        run.notes(bench.plan().sale().warmUpLimit()).forEach(answer::note);
        for (Load load : Load.TIMED) {
            product.forms().stream().filter(form -> form.bears(load)).forEach(form -> rates.report(form, load, answer));
            formsWithKeys()
                    .forEach(form ->
                            answer.value(key(form, load), Ratios.median(rates.ratios(form, form.baseline(), load))));
        }
        if (route == Route.DELAYED) {
            answer.value(
                            Key.SALE_DELAYED_ROUND_TRIP,
                            Objects.requireNonNull(run.roundTrips().get(route)))
                    .note("Proxies delay each reply of both servers by " + Route.DELAY.toMillis() + " ms.");
        }
        return answer.build();
    }
}
