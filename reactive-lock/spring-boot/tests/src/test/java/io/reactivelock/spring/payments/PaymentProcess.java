package io.reactivelock.spring.payments;

import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.internal.Jvm;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import reactor.core.publisher.Mono;

/** An instance of the payment service, in a process of its own. The process ends with its parent. */
final class PaymentProcess implements AutoCloseable {
    /** The setting that keeps a request open for as long as a busy machine may need to arrange a crash. */
    static final String PATIENT = "--reactive-lock.idempotency.time-limit=10m";

    private static final String READY = "ready on port ";

    private final String name;
    private final Process process;
    private final CompletableFuture<Integer> port = new CompletableFuture<>();

    private PaymentProcess(String name, Process process) {
        this.name = name;
        this.process = process;
    }

    /** Runs the service until the parent closes the standard input, which also happens if the parent is killed. */
    public static void main(String[] args) throws IOException {
        String port = PaymentApplication.start(args).getEnvironment().getRequiredProperty("local.server.port");
        System.out.println(READY + port);
        System.in.transferTo(OutputStream.nullOutputStream());
        Runtime.getRuntime().halt(0);
    }

    /**
     * Starts an instance on a free loopback port. Its log goes to this process's standard error.
     *
     * @param name the {@code application_name} of the instance's database sessions
     * @param databasePort the port of the server, or of a proxy in front of it
     */
    static PaymentProcess start(String name, PostgresServer postgres, int databasePort, String... settings) {
        Jvm jvm = Jvm.running(PaymentProcess.class)
                .options("-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1")
                .arguments(
                        "--server.address=127.0.0.1",
                        "--server.port=0",
                        "--spring.r2dbc.url=r2dbc:postgresql://%s:%d/%s?applicationName=%s"
                                .formatted(postgres.host(), databasePort, postgres.database(), name),
                        "--spring.r2dbc.username=" + postgres.username(),
                        "--spring.r2dbc.password=" + postgres.password(),
                        "--spring.r2dbc.pool.max-size=30")
                .arguments(settings);
        try {
            PaymentProcess instance =
                    new PaymentProcess(name, Jvm.start(jvm.command().redirectErrorStream(true)));
            Thread reader = new Thread(instance::readOutput, "output of " + name);
            reader.setDaemon(true);
            reader.start();
            return instance;
        } catch (IOException e) {
            throw new UncheckedIOException("could not start the instance " + name, e);
        }
    }

    private void readOutput() {
        IOException failure = null;
        try (BufferedReader output = process.inputReader()) {
            for (String line = output.readLine(); line != null; line = output.readLine()) {
                if (line.startsWith(READY)) {
                    port.complete(Integer.valueOf(line.substring(READY.length())));
                } else {
                    System.err.println(name + ": " + line);
                }
            }
        } catch (IOException e) {
            failure = e; // a kill closes the stream
        }
        port.completeExceptionally(
                new IllegalStateException("the instance " + name + " did not start; its log is above", failure));
    }

    /** Waits until the instance serves requests, and returns its port. Fails if its process exits first. */
    int port() {
        return Await.value("the start of the instance " + name, Mono.fromFuture(port, true));
    }

    long pid() {
        return process.pid();
    }

    /** Kills the process like {@code kill -9}, even if it is paused, and waits for its end. */
    void kill() {
        process.destroyForcibly().onExit().join();
    }

    @Override
    public void close() {
        kill();
    }
}
