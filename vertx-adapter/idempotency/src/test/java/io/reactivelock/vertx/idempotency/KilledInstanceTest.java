package io.reactivelock.vertx.idempotency;

import static io.reactivelock.vertx.idempotency.Shop.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.PostgresExtension;
import io.reactivelock.testservers.internal.Jvm;
import io.reactivelock.vertx.idempotency.Customer.Reply;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpVersion;
import io.vertx.ext.web.Router;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Objects;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** An instance in a separate JVM, which gets SIGKILL. */
@Tag("nightly")
class KilledInstanceTest {
    enum Moment {
        BEFORE_THE_WRITE,
        AFTER_THE_WRITE,
        BETWEEN_COMMIT_AND_RESPONSE
    }

    @Nested
    class OnPostgres extends Scenario {
        @RegisterExtension
        static final PostgresExtension POSTGRES = new PostgresExtension();

        OnPostgres() {
            super(Shop.on(POSTGRES.server()));
        }
    }

    @Nested
    class OnMySql extends Scenario {
        @RegisterExtension
        static final MySqlExtension MYSQL = new MySqlExtension();

        OnMySql() {
            super(Shop.on(MYSQL.server()));
        }
    }

    abstract static class Scenario extends ServedShop {
        Scenario(Shop shop) {
            super(shop);
        }

        @ParameterizedTest
        @EnumSource
        @DisplayName("R1: after kill -9, a retry on another instance leaves one payment")
        void paysOnce(Moment moment) throws IOException, InterruptedException {
            boolean committed = moment == Moment.BETWEEN_COMMIT_AND_RESPONSE;
            Jvm jvm = Jvm.running(Instance.class)
                    .options("-XX:TieredStopAtLevel=1")
                    .arguments(shop.uri(), sale, moment.name());
            Process child = Jvm.start(jvm.command().redirectErrorStream(true));
            Future<Reply> lost;
            try (BufferedReader output = child.inputReader(UTF_8)) {
                lost = new Customer(vertx, Integer.parseInt(read(output, "port ")), HttpVersion.HTTP_1_1).post("k");
                assertThat(read(output, "at ")).isEqualTo(moment.name());
                assertThat(payments()).isEqualTo(committed ? 1 : 0);
                child.toHandle().destroyForcibly(); // keeps the input open, as its end also stops the child
                child.waitFor();
            } finally {
                child.destroyForcibly();
            }
            assertThat(await(lost.map("answered").otherwise("lost"))).isEqualTo("lost");

            Customer other = serve(this::pay);
            Reply retry = await(other.retrying(() -> other.post("k")));

            assertThat(retry.status()).isEqualTo(201);
            assertThat(retry.isReplayed()).isEqualTo(committed);
            assertThat(payments()).isOne();
            String receipt = retry.body().toJsonObject().getString("receipt");
            assertThat(Shop.count(pool, "payment WHERE receipt = '" + receipt + "'"))
                    .isOne();
        }

        private static String read(BufferedReader output, String prefix) throws IOException {
            StringBuilder skipped = new StringBuilder();
            while (true) {
                String line = Objects.requireNonNull(output.readLine(), () -> "the instance ended: " + skipped);
                if (line.startsWith(prefix)) {
                    return line.substring(prefix.length());
                }
                skipped.append(line).append('\n');
            }
        }
    }

    /** Serves one request, and stops at the given moment. Arguments: the database, the sale and the moment. */
    static final class Instance {
        private Instance() {}

        public static void main(String[] arguments) {
            String sale = arguments[1];
            Moment moment = Moment.valueOf(arguments[2]);
            Vertx vertx = Vertx.vertx();
            VertxIdempotency idempotency =
                    VertxIdempotency.create(vertx, new Shop(arguments[0]).pool(vertx, 1), Shop.patient(sale));
            Router router = Router.router(vertx);
            idempotency.withBody(router.route()).handler(idempotency.handler((context, transaction) -> {
                context.addHeadersEndHandler(nothing -> {
                    System.out.println("at " + Moment.BETWEEN_COMMIT_AND_RESPONSE);
                    haltWithTheParent();
                });
                return pass(Moment.BEFORE_THE_WRITE, moment)
                        .compose(passed -> Shop.pay(transaction, sale))
                        .compose(paid -> pass(Moment.AFTER_THE_WRITE, moment).map(paid));
            }));
            int port = await(vertx.createHttpServer().requestHandler(router).listen(0, "127.0.0.1"))
                    .actualPort();
            System.out.println("port " + port);
            haltWithTheParent();
        }

        private static Future<Void> pass(Moment here, Moment stop) {
            if (here != stop) {
                return Future.succeededFuture();
            }
            System.out.println("at " + here);
            return Promise.<Void>promise().future();
        }

        private static void haltWithTheParent() {
            try {
                Runtime.getRuntime().halt(System.in.read());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
