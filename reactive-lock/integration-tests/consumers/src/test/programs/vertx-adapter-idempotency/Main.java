import io.reactivelock.idempotency.IdempotencyOptions;
import io.reactivelock.pgguard.VertxFencingGuard;
import io.reactivelock.vertx.idempotency.IdempotentResponse;
import io.reactivelock.vertx.idempotency.VertxIdempotency;
import io.vertx.core.Vertx;
import io.vertx.ext.web.Router;
import io.vertx.pgclient.PgBuilder;
import io.vertx.sqlclient.Pool;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;

class Main {
    public static void main(String[] arguments) throws Exception {
        Vertx vertx = Vertx.vertx();
        Pool pool = PgBuilder.pool()
                .connectingTo(System.getenv("POSTGRESQL").substring("r2dbc:".length()))
                .using(vertx)
                .build();
        VertxIdempotency idempotency = VertxIdempotency.create(vertx, pool, IdempotencyOptions.defaults());
        Router router = Router.router(vertx);
        idempotency.withBody(router.post("/payments")).handler(idempotency.handler((context, transaction) ->
                transaction.query("SELECT 1").execute().map(IdempotentResponse.json(201, "paid"))));
        int port = VertxFencingGuard.create(pool).createSchema()
                .compose(done -> vertx.createHttpServer().requestHandler(router).listen(0, "127.0.0.1"))
                .await()
                .actualPort();

        HttpClient client = HttpClient.newHttpClient();
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/payments"))
                .header("Idempotency-Key", "vertx-81")
                .POST(HttpRequest.BodyPublishers.ofString("{}"))
                .build();
        client.send(request, HttpResponse.BodyHandlers.discarding());
        HttpResponse<String> retry = client.send(request, HttpResponse.BodyHandlers.ofString());
        retry.headers().firstValue("Idempotent-Replayed").ifPresent(yes -> System.out.println("held " + retry.body()));
        vertx.close().await();
        System.exit(0);
    }
}
