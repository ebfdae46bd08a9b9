package io.reactivelock.spring.payments;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.spring.payments.PaymentClient.Content;
import io.reactivelock.spring.payments.PaymentDatabase.Gate;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Mono;

/** Real processes on a real PostgreSQL. Triggers and proxies hold a request at its step; the filter has no hooks. */
@Tag("nightly")
@Timeout(value = 15, unit = TimeUnit.MINUTES) // several JVMs, on a busy machine
@DisplayName("A payment with an Idempotency-Key, on two instances")
class PaymentCrashTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final PaymentClient CLIENT = new PaymentClient();

    private static PostgresServer postgres;
    private static PaymentDatabase database;
    private static PaymentProcess survivor;

    /** The steps of a first request, in their order. */
    enum Step {
        BEFORE_THE_KEY("BEFORE INSERT ON fencing_guard_operation"),
        AFTER_THE_KEY("BEFORE INSERT ON charge"),
        AFTER_THE_WRITE("AFTER INSERT ON charge"),
        /** The commit has left with the response, and the database may or may not read it. */
        AFTER_STORING_THE_RESPONSE("AFTER UPDATE OF result ON fencing_guard_operation"),
        DURING_THE_COMMIT("AFTER INSERT ON charge INITIALLY DEFERRED"),
        /** The database has committed, and its reply is held. */
        BETWEEN_COMMIT_AND_RESPONSE("AFTER INSERT ON charge INITIALLY DEFERRED"),
        /** The instance has responded, and its response is held. */
        DURING_THE_RESPONSE("AFTER INSERT ON charge INITIALLY DEFERRED");

        /** The last event that the database sees before the step. */
        private final String event;

        Step(String event) {
            this.event = event;
        }

        /** PostgreSQL completes a commit that it has received, even if the instance is dead. */
        void checkRetry(HttpResponse<String> retry) {
            if (this != AFTER_STORING_THE_RESPONSE) {
                assertThat(PaymentClient.isReplay(retry)).isEqualTo(compareTo(DURING_THE_COMMIT) >= 0);
            }
        }
    }

    @BeforeAll
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    static void start() throws SQLException {
        postgres = PostgresServer.start();
        database = new PaymentDatabase(postgres);
        survivor = PaymentProcess.start("survivor", postgres, postgres.port(), PaymentProcess.PATIENT);
        assertThat(survivor.port()).isPositive(); // the tables exist from here on
    }

    @AfterAll
    static void stop() throws SQLException {
        survivor.close();
        database.close();
        postgres.close();
    }

    /** One kill meets a request at each step, because each start of an instance takes seconds. */
    @Nested
    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    @DisplayName("R1: if its instance gets kill -9")
    class Killed {
        private final Map<Step, CompletableFuture<HttpResponse<String>>> first = new EnumMap<>(Step.class);

        @BeforeAll
        @Timeout(value = 15, unit = TimeUnit.MINUTES)
        void killWithARequestAtEachStep() throws SQLException {
            Map<Step, Gate> gates = gates("killed");
            try (TcpProxy toDatabase = TcpProxy.to(postgres.host(), postgres.port());
                    PaymentProcess killed =
                            PaymentProcess.start("killed", postgres, toDatabase.port(), PaymentProcess.PATIENT);
                    TcpProxy toInstance = TcpProxy.to("127.0.0.1", killed.port())) {
                // The last step comes first, so that each request finds the earlier gates open.
                for (Step step : Stream.of(Step.values())
                        .sorted(Comparator.reverseOrder())
                        .toList()) {
                    int port = step == Step.DURING_THE_RESPONSE ? toInstance.port() : killed.port();
                    first.put(step, sendUpTo(gates.get(step), step.name(), port));
                    if (step != Step.BEFORE_THE_KEY) {
                        assertStillRunning(step.name());
                    }
                }
                toInstance.holdReplies();
                gates.remove(Step.DURING_THE_RESPONSE).open();
                toInstance.whenReplyBytes(1).block(PATIENCE);

                toDatabase.holdReplies();
                gates.remove(Step.BETWEEN_COMMIT_AND_RESPONSE).open();
                database.awaitCharge(Step.BETWEEN_COMMIT_AND_RESPONSE.name());

                killed.kill();
            }
            for (Gate gate : gates.values()) {
                gate.open();
            }
        }

        @ParameterizedTest
        @EnumSource
        @DisplayName("is charged once by a retry, which is a replay only if the commit had reached the database")
        void isChargedOnce(Step step) throws SQLException {
            assertThat(first.get(step))
                    .failsWithin(PATIENCE)
                    .withThrowableThat()
                    .withCauseInstanceOf(IOException.class);

            HttpResponse<String> retry = pay(step.name(), survivor);

            step.checkRetry(retry);
            assertChargedOnce(step.name(), retry, survivor);
        }
    }

    @Nested
    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    @DisplayName("if its instance stays alive")
    class Alive {
        private PaymentProcess instance;
        private TcpProxy toDatabase;
        private Map<Step, Gate> gates;

        @BeforeAll
        @Timeout(value = 15, unit = TimeUnit.MINUTES)
        void start() throws SQLException {
            gates = gates("alive");
            toDatabase = TcpProxy.to(postgres.host(), postgres.port());
            // The default time limit also sets the time after which the database ends a paused transaction.
            // Without a pool, a cut leaves no dead connection that would fail the next test's request too early.
            instance = PaymentProcess.start("alive", postgres, toDatabase.port(), "--spring.r2dbc.pool.enabled=false");
            assertChargedOnce("first", pay("first", instance), survivor);
        }

        @AfterAll
        void stop() {
            instance.close();
            toDatabase.close();
        }

        @Test
        @DisplayName("A13: continues on a new connection if the first breaks before its handler starts")
        void continuesAfterALostConnection() throws SQLException {
            HttpResponse<String> first = cutAt(Step.BEFORE_THE_KEY, "cut-early");

            assertThat(PaymentClient.isReplay(first)).isFalse();
            assertChargedOnce("cut-early", first, survivor);
        }

        private HttpResponse<String> cutAt(Step step, String order) throws SQLException {
            CompletableFuture<HttpResponse<String>> first;
            try {
                first = sendUpTo(gates.get(step), order, instance.port());
                toDatabase.cut(Cut.RESET);
            } finally {
                gates.get(step).open();
            }
            return Await.value("the first response", Mono.fromFuture(first));
        }

        @ParameterizedTest
        @EnumSource(from = "AFTER_THE_KEY", to = "DURING_THE_COMMIT")
        @DisplayName("R3: gets 503 if the connection to the database breaks, and is charged once by a retry")
        void isRetriedAfterALostConnection(Step step) throws SQLException {
            String order = "cut-" + step;

            HttpResponse<String> failure = cutAt(step, order);
            HttpResponse<String> retry = pay(order, survivor);

            step.checkRetry(retry);
            assertChargedOnce(order, retry, instance);
            assertAsksForRetry(503, order, failure);
        }

        @Test
        @DisplayName("R8: is completed after the client has disconnected, and replayed for its retry")
        void outlivesItsClient() throws IOException, SQLException {
            String order = "disconnected";
            String body = PaymentClient.body(order);
            Gate written = database.gate("survivor", Step.AFTER_THE_WRITE.event);
            written.shut();
            try (Socket client = new Socket(InetAddress.getLoopbackAddress(), survivor.port())) {
                client.setSoTimeout((int) PATIENCE.toMillis());
                client.getOutputStream()
                        .write(("POST /charges HTTP/1.1\r\nHost: localhost\r\nIdempotency-Key: \"" + order
                                        + "\"\r\nContent-Type: application/json\r\nContent-Length: " + body.length()
                                        + "\r\n\r\n" + body)
                                .getBytes(StandardCharsets.US_ASCII));
                written.awaitHeld(1);
                client.shutdownOutput();
                assertThat(client.getInputStream().readAllBytes())
                        .as("the instance notices the disconnect, and closes its side")
                        .isEmpty();
                assertStillRunning(order);
            } finally {
                written.open();
            }

            database.awaitCharge(order);
            HttpResponse<String> retry = pay(order, instance);

            assertThat(PaymentClient.isReplay(retry)).isTrue();
            assertChargedOnce(order, retry, survivor);
        }

        @Test
        @DisplayName(
                "R1, R3: is taken over from a paused instance, which neither commits nor confirms it after resuming")
        void isTakenOverFromAPausedInstance() throws Exception {
            Gate written = gates.get(Step.AFTER_THE_WRITE);
            Gate keyed = gates.get(Step.AFTER_THE_KEY);
            Map<String, CompletableFuture<HttpResponse<String>>> paused = Map.of(
                    "paused-after-write", sendUpTo(written, "paused-after-write", instance.port()),
                    "paused-after-key", sendUpTo(keyed, "paused-after-key", instance.port()));
            Map<String, HttpResponse<String>> takenOver = new HashMap<>();
            signal("STOP");
            try {
                paused.keySet().forEach(PaymentCrashTest::assertStillRunning);
                // Both transactions become idle, and the database ends them after the filter's default timeout.
                keyed.open();
                written.open();
                paused.keySet().forEach(order -> takenOver.put(order, pay(order, survivor)));
            } finally {
                signal("CONT");
            }

            for (String order : paused.keySet()) {
                HttpResponse<String> late = Await.value("the late response", Mono.fromFuture(paused.get(order)));
                assertAsksForRetry(503, order, late);
                assertThat(PaymentClient.isReplay(takenOver.get(order))).isFalse();
                assertChargedOnce(order, takenOver.get(order), instance);
            }
        }

        private void signal(String name) throws IOException, InterruptedException {
            assertThat(new ProcessBuilder("sh", "-c", "kill -" + name + " " + instance.pid())
                            .start()
                            .waitFor())
                    .isZero();
        }
    }

    private static Map<Step, Gate> gates(String instance) throws SQLException {
        Map<Step, Gate> gates = new EnumMap<>(Step.class);
        for (Step step : Step.values()) {
            gates.put(step, database.gate(instance, step.event));
        }
        return gates;
    }

    /** Shuts the gate, and returns when it holds the order's first request. */
    private static CompletableFuture<HttpResponse<String>> sendUpTo(Gate gate, String order, int port)
            throws SQLException {
        gate.shut();
        CompletableFuture<HttpResponse<String>> response =
                CLIENT.send(order, port).toFuture();
        gate.awaitHeld(1);
        return response;
    }

    private static HttpResponse<String> pay(String order, PaymentProcess instance) {
        return Await.value("the response for " + order, CLIENT.pay(order, instance.port(), instance.port()));
    }

    private static void assertStillRunning(String order) {
        assertAsksForRetry(409, order, Await.value("the response for " + order, CLIENT.send(order, survivor.port())));
    }

    private static void assertAsksForRetry(int status, String order, HttpResponse<String> response) {
        assertThat(response.statusCode()).as("%s: %s", order, response.body()).isEqualTo(status);
        assertThat(response.headers().firstValueAsLong("Retry-After")).isPresent();
    }

    /** Checks that the response confirms the order's only charge, and that the instance replays it. */
    private static void assertChargedOnce(String order, HttpResponse<String> response, PaymentProcess instance)
            throws SQLException {
        HttpResponse<String> replay = pay(order, instance);

        assertThat(database.charges(order))
                .as("charges for %s", Content.of(response))
                .singleElement()
                .matches(Content.of(response)::confirms);
        assertThat(PaymentClient.isReplay(replay)).isTrue();
        assertThat(Content.of(replay)).isEqualTo(Content.of(response));
    }
}
