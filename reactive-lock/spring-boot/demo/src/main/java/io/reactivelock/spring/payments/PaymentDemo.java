package io.reactivelock.spring.payments;

import io.reactivelock.spring.payments.PaymentDatabase.Gate;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.TcpProxy;
import java.io.PrintStream;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.ToLongFunction;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggingSystem;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The demo command. The requests with and without the filter share two instances, and suffer the same crash. */
@Command(
        name = "./demo payments",
        usageHelpAutoWidth = true,
        description = {
            "Sends 200 requests for 20 orders to two instances of a payment service, on a temporary PostgreSQL. One"
                    + " instance gets kill -9 while requests are in flight. The client retries after 409, 503 and"
                    + " connection failures.",
            "A table compares the Idempotency-Key filter with a control without it."
        },
        exitCodeOnExecutionException = 2,
        exitCodeListHeading = "%nExit code:%n",
        exitCodeList = {
            "0:each order was charged once, and all its responses are equal",
            "1:the filter failed, or the control charged no order twice",
            "2:the demo could not run"
        })
final class PaymentDemo implements Callable<Integer> {
    private static final int ORDERS = 20;
    private static final int REQUESTS_PER_ORDER = 10;

    /** Orders below this number are paid before the crash. */
    private static final int FIRST_UNANSWERED = 10;

    /** Orders from this number on are written, but not committed, at the crash. */
    private static final int FIRST_UNCOMMITTED = 15;

    private static final String VICTIM = "victim";
    private static final String ROW = "%-36s %14s %16s%n";

    private final PrintStream out;
    private final OrderLoad control = new OrderLoad("control", ControlController.PATH);
    private final OrderLoad filtered = new OrderLoad("order", "/charges");

    @Option(names = "--help", usageHelp = true, description = "show this text")
    @SuppressWarnings("unused") // picocli reads it
    private boolean help;

    PaymentDemo(PrintStream out) {
        this.out = out;
    }

    public static void main(String[] args) {
        System.exit(run(System.out, args));
    }

    static int run(PrintStream out, String... args) {
        return new CommandLine(new PaymentDemo(out)).execute(args);
    }

    @Override
    public Integer call() throws SQLException {
        LoggingSystem.get(getClass().getClassLoader()).setLogLevel(LoggingSystem.ROOT_LOGGER_NAME, LogLevel.WARN);
        try (PostgresServer postgres = PostgresServer.start();
                PaymentDatabase database = new PaymentDatabase(postgres)) {
            out.printf("Two instances of a payment service are starting, on %s.%n", postgres.description());
            try (PaymentProcess survivor = start("survivor", postgres)) {
                int port = survivor.port(); // the first instance creates the tables
                try (PaymentProcess victim = start(VICTIM, postgres)) {
                    payThroughCrash(database, port, victim);
                }
                return report(out, control.outcome(database), filtered.outcome(database));
            }
        }
    }

    private static PaymentProcess start(String name, PostgresServer postgres) {
        return PaymentProcess.start(
                name, postgres, postgres.port(), PaymentProcess.PATIENT, "--" + ControlController.PROPERTY + "=true");
    }

    /** Each step waits for a condition, so the crash meets the same requests on a machine of any speed. */
    private void payThroughCrash(PaymentDatabase database, int survivor, PaymentProcess victim) throws SQLException {
        Gate written = database.gate(VICTIM, "AFTER INSERT ON charge");
        try (TcpProxy network = TcpProxy.to("127.0.0.1", victim.port())) {
            send(0, FIRST_UNANSWERED, REQUESTS_PER_ORDER, network.port(), survivor);
            control.awaitResponses();
            filtered.awaitResponses();
            out.printf("%d orders are paid, with %d requests each.%n", FIRST_UNANSWERED, REQUESTS_PER_ORDER);

            network.holdReplies();
            send(FIRST_UNANSWERED, FIRST_UNCOMMITTED, 1, network.port(), survivor);
            for (int order = FIRST_UNANSWERED; order < FIRST_UNCOMMITTED; order++) {
                database.awaitCharge(control.order(order));
                database.awaitCharge(filtered.order(order));
            }
            written.shut();
            send(FIRST_UNCOMMITTED, ORDERS, 1, network.port(), survivor);
            written.awaitHeld(2 * (ORDERS - FIRST_UNCOMMITTED)); // with and without the filter

            send(FIRST_UNANSWERED, ORDERS, REQUESTS_PER_ORDER - 1, survivor, network.port());
            String uncommitted = filtered.order(FIRST_UNCOMMITTED);
            Await.until("the survivor's response for " + uncommitted, () -> filtered.hasResponse(uncommitted));
            victim.kill();
            out.printf(
                    "kill -9 %d: the instance had %d charges committed but not answered, and %d written but not"
                            + " committed.%n",
                    victim.pid(), FIRST_UNCOMMITTED - FIRST_UNANSWERED, ORDERS - FIRST_UNCOMMITTED);
        }
        written.open();
    }

    /** Starts concurrent requests for a range of orders, in both loads. An order's requests alternate the ports. */
    private void send(int from, int to, int requests, int port, int otherPort) {
        for (int order = from; order < to; order++) {
            for (int request = 0; request < requests; request++) {
                boolean even = request % 2 == 0;
                control.send(order, even ? port : otherPort, even ? otherPort : port);
                filtered.send(order, even ? port : otherPort, even ? otherPort : port);
            }
        }
    }

    /** Prints the table and the verdict, and returns the exit code. */
    static int report(PrintStream out, Outcome control, Outcome filtered) {
        record Row(String title, ToLongFunction<Outcome> figure) {}
        out.printf("%n" + ROW, "", "without filter", "Idempotency-Key");
        for (Row row : List.of(
                new Row("orders", outcome -> outcome.orders().size()),
                new Row("requests", Outcome::requests),
                new Row("retries after a connection failure", Outcome::connectionFailures),
                new Row("retries after 409", Outcome::conflicts),
                new Row("retries after 503", Outcome::unavailable),
                new Row("replayed responses", Outcome::replays),
                new Row("charges in the database", Outcome::charges),
                new Row("orders charged once", Outcome::chargedOnce),
                new Row("orders charged twice or more", Outcome::chargedRepeatedly),
                new Row("orders with equal responses", Outcome::withEqualResponses))) {
            out.printf(
                    ROW,
                    row.title(),
                    row.figure().applyAsLong(control),
                    row.figure().applyAsLong(filtered));
        }
        out.println();
        if (!filtered.isExact()) {
            out.println("FAILED: an order does not have exactly one charge that all its responses confirm.");
            return 1;
        }
        if (control.chargedRepeatedly() == 0) {
            out.println("FAILED: the control charged no order twice, so this run proves nothing.");
            return 1;
        }
        out.println("With the filter, each order was charged once, and all its responses are equal.");
        return 0;
    }
}
