package io.reactivelock.demo;

import io.reactivelock.spi.ListedHold;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.Charset;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import tools.jackson.databind.json.JsonMapper;

/**
 * The {@code ./demo revoke} command. Exits with 0 if the guard rejected the revoked holder's write, with 1 if the write
 * passed, and with 2 if the demo could not run.
 */
@CommandLine.Command(
        name = "demo revoke",
        sortOptions = false,
        usageHelpAutoWidth = true,
        description = {
            "Pauses a process that holds a lock, just before its write. You free the lock on the web page. The process"
                    + " then resumes, and the fencing guard rejects its write.",
            "Starts temporary Redis and PostgreSQL servers on free ports."
        })
final class RevokeDemo implements Callable<Integer> {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final Duration OPERATOR_TIME = Duration.ofMinutes(30);

    /** Longer than the operator's time, so that only a revocation frees the lock. */
    private static final Duration LEASE = Duration.ofHours(1);

    private static final int ITEM = 0;
    private static final int BUYER = 0;
    private static final String LOCK = Session.namePrefix(DemoMode.GUARDED) + ITEM;

    private final InputStream in;
    private final PrintStream out;
    private final Resources resources;

    @Option(names = "--auto", description = "send the page's request to free the lock, instead of waiting for you")
    private boolean auto;

    @Option(names = "--help", usageHelp = true, description = "show this help")
    @SuppressWarnings("unused") // picocli reads it
    private boolean help;

    private RevokeDemo(InputStream in, PrintStream out, Resources resources) {
        this.in = in;
        this.out = out;
        this.resources = resources;
    }

    public static void main(String[] args) {
        Demo.silenceLogs();
        System.exit(run(System.in, System.out, System.err, args));
    }

    static int run(InputStream in, PrintStream out, PrintStream err, String... args) {
        try (Resources resources = Resources.closedWithJvm(sentence -> Demo.refuse(err, sentence))) {
            return new CommandLine(new RevokeDemo(in, out, resources))
                    .setOut(new PrintWriter(out, true, Charset.defaultCharset()))
                    .setParameterExceptionHandler(
                            (failure, wrong) -> Demo.refuse(err, failure.getMessage() + ". See ./demo revoke --help."))
                    .setExecutionExceptionHandler((failure, line, parsed) -> resources.isEndOfJvm()
                            ? CommandLine.ExitCode.USAGE
                            : Demo.refuse(err, DemoFailures.sentence(failure)))
                    .execute(args);
        } catch (DemoException notClosed) {
            return Demo.refuse(err, DemoFailures.sentence(notClosed));
        }
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        DemoWorkerProcess worker = resources.open(() -> DemoWorkerProcess.start(1));
        DemoServers servers = DemoServers.open(LockStore.REDIS, null, null, resources);
        out.println("Servers: " + servers.locks() + "; " + servers.stock());
        DemoPage page = DemoPage.open(servers, true, resources).orElseThrow();
        servers.database()
                .addItem(ITEM, 1)
                .thenMany(worker.tell(id -> servers.setting().open(id, DemoMode.GUARDED, LEASE)))
                .blockLast(PATIENCE);

        Flux<Event> sale = worker.tell(
                        id -> new Command.Sell(id, ITEM, List.of(BUYER), true), OPERATOR_TIME.plus(PATIENCE))
                .cache();
        sale.ofType(Event.Stopping.class).next().single().block(PATIENCE);
        Mono<Void> resume = worker.prepareResume();
        ListedHold hold = Objects.requireNonNull(
                        page.operations().inspect(LOCK).single().block(PATIENCE))
                .holds()
                .get(0);
        out.printf(
                "Process %d holds the lock %s with token %d, for an hour.%n"
                        + "The process has checked its lease, and is paused just before its write.%n%n"
                        + "Free the lock at %s%n"
                        + "Choose \"At once\" there, because this process makes only guarded writes.%n%n",
                worker.pid(), LOCK, hold.token(), page.uri());
        if (auto) {
            post(page.uri(), hold);
        }
        awaitFreeLock(page);

        out.println("The lock is free, and no other process has taken it. The paused process resumes and writes.");
        resume.block(PATIENCE);
        boolean rejected = report(Objects.requireNonNull(sale.collectList().block(PATIENCE)));
        if (!auto) {
            out.println("The page lists both events. Press Enter to end the demo.");
            new BufferedReader(new InputStreamReader(in, Charset.defaultCharset())).readLine();
        }
        return rejected ? CommandLine.ExitCode.OK : CommandLine.ExitCode.SOFTWARE;
    }

    /** Sends the request of the page's form. */
    private void post(URI page, ListedHold hold) throws IOException, InterruptedException {
        Map<String, String> form = Map.of(
                "name",
                LOCK,
                "kind",
                "lock",
                "holder",
                hold.holder().toString(),
                "token",
                Long.toString(hold.token()),
                "release",
                "now",
                "reason",
                "the holder is paused");
        HttpRequest request = HttpRequest.newBuilder(page.resolve("/?revoke=1"))
                .timeout(PATIENCE)
                .header("Content-Type", "application/json")
                .header("X-Lock-Page-Key", page.getFragment().substring("key=".length()))
                .POST(HttpRequest.BodyPublishers.ofString(JsonMapper.shared().writeValueAsString(form)))
                .build();
        HttpResponse<String> reply = HttpClient.newBuilder()
                .proxy(HttpClient.Builder.NO_PROXY)
                .build()
                .send(request, HttpResponse.BodyHandlers.ofString());
        if (reply.statusCode() != 200) {
            throw new DemoException("The page refused to free the lock: " + reply.body());
        }
        out.println("The demo has sent the page's request, because of --auto.");
    }

    private static void awaitFreeLock(DemoPage page) {
        page.operations()
                .inspect(LOCK)
                .hasElement()
                .filter(taken -> !taken)
                .repeatWhenEmpty(asked -> asked.concatMap(again -> Mono.delay(Duration.ofMillis(200))))
                .timeout(
                        OPERATOR_TIME,
                        Mono.error(() -> new DemoException(
                                "The lock was not freed within " + OPERATOR_TIME.toMinutes() + " minutes.")))
                .block();
    }

    private boolean report(List<Event> events) {
        for (Event event : events) {
            if (event instanceof Event.Rejected rejected) {
                out.println("Its write was rejected: " + rejected.sentence());
                out.println("The process then acquired the lock again, and sold the unit with a new token.");
                return true;
            }
        }
        out.println("Failed: the write of the revoked holder passed.");
        return false;
    }
}
