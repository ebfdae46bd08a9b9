package io.reactivelock.upgrades.application;

import static io.reactivelock.upgrades.application.Scenario.PATIENCE;

import io.reactivelock.idempotency.IdempotencyOptions;
import io.reactivelock.vertx.idempotency.IdempotentResponse;
import io.reactivelock.vertx.idempotency.VertxIdempotency;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import io.vertx.ext.web.Router;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import io.vertx.sqlclient.SqlConnectOptions;
import java.util.List;
import java.util.Map;
import reactor.core.publisher.Mono;

/** A service with idempotent requests on a loopback port, and its client. */
public final class Payments implements AutoCloseable {
    /** The empty name stands for a request without a principal. */
    public static final List<String> CALLERS = List.of("", "zoë");

    public static final String KEY = "8e03978e-40d5";
    public static final String ORDER = "{\"order\":81}";

    /** The key of a request whose JSON equals {@link #ORDER}, but has other bytes. */
    public static final String KEY_OF_EQUAL_JSON = "spaced";

    /** The key of an anonymous request with {@link #CREDENTIALS}. It has no UUID, so another user can choose it too. */
    public static final String KEY_WITH_CREDENTIALS = "order-81";

    public static final Map<String, String> CREDENTIALS =
            Map.of("Authorization", "Bearer ada", "Cookie", "theme=dark; session=4711");

    private static final String HOST = "127.0.0.1";

    private final Vertx vertx = Vertx.vertx();
    private final HttpClient client = vertx.createHttpClient();
    private final int port;

    public record Reply(int status, List<String> links, Buffer body, boolean isReplayed) {}

    /** @param run appears in each response that this service computes */
    public Payments(SqlApplication application, String run) {
        Pool pool = Pool.pool(vertx, SqlConnectOptions.fromUri(application.vertxUri()), new PoolOptions());
        VertxIdempotency idempotency = VertxIdempotency.create(
                vertx, pool, IdempotencyOptions.defaults().timeLimit(PATIENCE));
        Router router = Router.router(vertx);
        idempotency
                .withBody(router.post("/payments"))
                .handler(idempotency.handler(
                        context -> {
                            String caller = CALLERS.get(
                                    Integer.parseInt(context.request().getHeader("Caller")));
                            return caller.isEmpty() ? null : caller;
                        },
                        (context, transaction) -> Future.succeededFuture(IdempotentResponse.of(201)
                                .header("Link", "</payments/" + run + ">")
                                .header("Link", "</orders/81>")
                                .body(receipt(run)))));
        port = await(vertx.createHttpServer().requestHandler(router).listen(0, HOST))
                .actualPort();
    }

    /** Has bytes that are no text. */
    public static Buffer receipt(String run) {
        return Buffer.buffer("café " + run).appendBytes(new byte[] {0, -1, '\n'});
    }

    static void record(SqlApplication application) {
        try (Payments payments = new Payments(application, "first")) {
            for (String caller : CALLERS) {
                payments.create(caller, KEY, ORDER, Map.of());
            }
            Scenario.report("responses");
            payments.create("", KEY_OF_EQUAL_JSON, "{ \"order\": 81 }", Map.of());
            Scenario.report("canonical-responses");
            payments.create("", KEY_WITH_CREDENTIALS, ORDER, CREDENTIALS);
            Scenario.report("credentials");
        }
    }

    private void create(String caller, String key, String body, Map<String, String> headers) {
        Reply reply = post(caller, key, body, headers);
        if (reply.status() != 201) {
            throw new AssertionError("Expected the status 201, but got " + reply);
        }
    }

    public Reply post(String caller, String key, String body) {
        return post(caller, key, body, Map.of());
    }

    public Reply post(String caller, String key, String body, Map<String, String> headers) {
        RequestOptions options = new RequestOptions()
                .setMethod(HttpMethod.POST)
                .setHost(HOST)
                .setPort(port)
                .setURI("/payments?currency=EUR")
                .putHeader("Caller", Integer.toString(CALLERS.indexOf(caller)))
                .putHeader("Content-Type", "application/json")
                .putHeader("Idempotency-Key", key);
        headers.forEach(options::putHeader);
        return await(client.request(options)
                .compose(request -> request.send(body)
                        .compose(response -> response.body()
                                .map(bytes -> new Reply(
                                        response.statusCode(),
                                        response.headers().getAll("Link"),
                                        bytes,
                                        "true".equals(response.getHeader("Idempotent-Replayed")))))));
    }

    private static <T> T await(Future<T> call) {
        return Scenario.await(Mono.fromCompletionStage(call.toCompletionStage()));
    }

    @Override
    public void close() {
        await(vertx.close());
    }
}
