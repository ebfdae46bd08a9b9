package io.reactivelock.spring.idempotency;

import static io.reactivelock.Waiting.PATIENCE;

import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.testservers.PostgresServer;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.web.server.ServerWebExchange;
import reactor.core.publisher.Mono;

/** A {@link Till} behind a real HTTP server, and its client. */
final class RunningTill implements AutoCloseable {
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    final ConfigurableApplicationContext context;
    final DatabaseClient sql;
    final Till.Sales sales;
    final Till.Books books;

    RunningTill(Class<?> application, String url, String... properties) {
        context = builder(application, url).properties(properties).run();
        sql = context.getBean(DatabaseClient.class);
        sales = context.getBean(Till.Sales.class);
        books = context.getBean(Till.Books.class);
        sql.sql("CREATE TABLE IF NOT EXISTS sale (id varchar(80) PRIMARY KEY)")
                .then()
                .block(PATIENCE);
    }

    static SpringApplicationBuilder builder(Class<?> application, String url) {
        return new SpringApplicationBuilder(application)
                .web(WebApplicationType.REACTIVE)
                .properties(
                        "server.port=0",
                        "server.shutdown=immediate",
                        "spring.main.banner-mode=off",
                        "spring.r2dbc.url=" + url,
                        "spring.r2dbc.pool.initial-size=1",
                        "spring.r2dbc.pool.max-acquire-time=2m",
                        "reactive-lock.defaults.lease-time=10m",
                        "reactive-lock.defaults.wait-time=2m",
                        "reactive-lock.idempotency.time-limit=5m",
                        "reactive-lock.idempotency.max-queue-time=5m",
                        "reactive-lock.idempotency.paths=/listed/**");
    }

    /** Returns the URL of a new schema on the shared PostgreSQL. */
    static String newSchema() {
        String url = PostgresServer.shared().r2dbcUrl();
        String schema = "till_" + UUID.randomUUID().toString().replace("-", "");
        DatabaseClient.create(ConnectionFactories.get(url))
                .sql("CREATE SCHEMA " + schema)
                .then()
                .block(PATIENCE);
        return url + (url.contains("?") ? "&" : "?") + "schema=" + schema;
    }

    static boolean isReplay(HttpResponse<?> response) {
        return response.headers().allValues("Idempotent-Replayed").equals(List.of("true"));
    }

    int port() {
        return context.getEnvironment().getRequiredProperty("local.server.port", Integer.class);
    }

    Order order() {
        return new Order();
    }

    @Override
    public void close() {
        context.close();
    }

    /** One operation. Its id is the key, the end of the path, and the start of its rows. */
    final class Order {
        final String id = UUID.randomUUID().toString();
        final String path = "/annotated/" + id;
        final AtomicInteger runs = new AtomicInteger();

        void handle(Function<ServerWebExchange, Mono<?>> handler) {
            Till.HANDLERS.put(id, exchange -> {
                runs.incrementAndGet();
                return handler.apply(exchange);
            });
        }

        Mono<Void> write(String row) {
            return sales.add(id + row);
        }

        /** Returns the committed rows. */
        List<String> rows() {
            return sql.sql("SELECT id FROM sale WHERE id LIKE '" + id + "%' ORDER BY id")
                    .map(row -> row.get(0, String.class).substring(id.length()))
                    .all()
                    .collectList()
                    .block(PATIENCE);
        }

        HttpRequest.Builder withoutKey(String target) {
            return HttpRequest.newBuilder(URI.create("http://localhost:" + port() + target))
                    .timeout(PATIENCE)
                    .POST(BodyPublishers.noBody());
        }

        HttpRequest.Builder request() {
            return withoutKey(path).header("Idempotency-Key", id);
        }

        HttpRequest.Builder requestTo(RunningTill other) {
            return request().uri(URI.create("http://localhost:" + other.port() + path));
        }

        HttpRequest.Builder request(String type, String body) {
            return request().header("Content-Type", type).POST(BodyPublishers.ofString(body));
        }

        CompletableFuture<HttpResponse<String>> start(HttpRequest.Builder request) {
            return HTTP.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString());
        }

        HttpResponse<String> send(HttpRequest.Builder request) {
            return start(request).join();
        }

        HttpResponse<String> send() {
            return send(request());
        }

        /** Retries while an earlier attempt still holds the key. */
        HttpResponse<String> sendUntilFree() {
            return Mono.fromFuture(() -> start(request()))
                    .repeat()
                    .filter(response -> response.statusCode() != 409)
                    .blockFirst(PATIENCE);
        }
    }
}
