package io.reactivelock.speed.sale;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.reactivelock.speed.harness.SubjectJvm;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import tools.jackson.databind.json.JsonMapper;

/** The program in a {@link SaleJvm}. It keeps the shops of all forms, and answers one request for each line. */
final class SaleProgram {
    private final Map<Route, Map<SaleForm, Shop>> shops = new EnumMap<>(Route.class);

    /** A request with a reply of the type {@code T}. Both travel as JSON. */
    @JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
    sealed interface Request<T> {
        T runIn(SaleProgram program);
    }

    /** Opens shops and their connections. This precedes the warm-up, because new classes discard compiled code. */
    record Open(List<SaleForm> forms, Map<Route, Servers> routes) implements Request<Boolean> {
        @Override
        public Boolean runIn(SaleProgram program) {
            routes.forEach((route, servers) -> forms.forEach(form -> {
                Shop shop = new Shop(form, servers);
                program.shops(route).put(form, shop);
                shop.sell(Load.LONE, 1);
                shop.sell(Load.ITEMS, 6 * Items.COUNT);
                Stream.of(Load.HOT, Load.HOT_CLIENTS, Load.NEW_NAMES)
                        .filter(shop::bears)
                        .forEach(load -> shop.sell(load, Items.COUNT));
            }));
            return true;
        }
    }

    /** Warms up without the delay, where sales are the most frequent. */
    record Warm(Duration limit) implements Request<WarmUp> {
        @Override
        public WarmUp runIn(SaleProgram program) {
            return WarmUp.run(program.shops(Route.DIRECT).values(), limit);
        }
    }

    record Sell(SaleForm form, Route route, Load load, Duration time) implements Request<Sold> {
        @Override
        public Sold runIn(SaleProgram program) {
            Shop shop = Objects.requireNonNull(program.shops(route).get(form));
            Allocations allocations = new Allocations();
            Stopwatch watch = new Stopwatch();
            long sales = shop.sellUpTo(load, Integer.MAX_VALUE, watch, time);
            return new Sold(sales, watch.seconds(), watch.compilerSeconds(), allocations.bytes());
        }
    }

    record Sold(long sales, double seconds, double compilerSeconds, long bytes) {}

    record CountBytes(SaleForm form, Servers servers) implements Request<Long> {
        @Override
        public Long runIn(SaleProgram program) {
            return SaleCounts.bytes(form, servers);
        }
    }

    /** Closes the shops, which fails unless the stored sales equal the confirmed ones. */
    record Close() implements Request<Boolean> {
        @Override
        public Boolean runIn(SaleProgram program) {
            program.shops.values().forEach(ofRoute -> ofRoute.values().forEach(Shop::close));
            return true;
        }
    }

    private SaleProgram() {}

    /** Exits explicitly, because the threads of open shops would keep the JVM alive. */
    public static void main(String[] args) throws IOException {
        Thread.currentThread().setUncaughtExceptionHandler((failed, cause) -> {
            cause.printStackTrace(System.err);
            System.exit(1);
        });
        SaleProgram program = new SaleProgram();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            Request<?> request = JsonMapper.shared().readValue(line, Request.class);
            SubjectJvm.reply(JsonMapper.shared().writeValueAsString(request.runIn(program)));
        }
        System.exit(0);
    }

    private Map<SaleForm, Shop> shops(Route route) {
        return shops.computeIfAbsent(route, first -> new EnumMap<>(SaleForm.class));
    }
}
