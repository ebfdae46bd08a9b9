package io.reactivelock.quarkustests;

import io.reactivelock.conformance.Patience;
import io.reactivelock.conformance.framework.Application;
import io.reactivelock.testservers.Ports;
import io.reactivelock.testservers.internal.Jvm;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** A packaged application in its own JVM. */
final class QuarkusApplication implements Application {
    private static final HttpClient HTTP = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    final int port = Ports.free();
    final Path logFile;
    final Process process;

    /** Starts the process, and does not wait for it. */
    QuarkusApplication(String module, Map<String, String> settings) {
        logFile = Path.of("target/surefire-reports", module + "-" + port + ".log");
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Dquarkus.http.host=127.0.0.1",
                "-Dquarkus.http.port=" + port,
                "-Dquarkus.log.level=WARN",
                "-Dquarkus.log.category.\"io.quarkus\".level=INFO"));
        settings.forEach((key, value) -> command.add("-D" + key + "=" + value));
        command.addAll(List.of("-jar", "../" + module + "/target/quarkus-app/quarkus-run.jar"));
        try {
            Files.createDirectories(logFile.getParent());
            process = Jvm.start(new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(logFile.toFile()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Waits until the application runs or has failed. */
    QuarkusApplication awaitStartup() {
        Patience.polling().pollInterval(Duration.ofMillis(100)).until(() -> !process.isAlive() || isRunning());
        return this;
    }

    @Override
    public boolean isRunning() {
        return log().contains("Installed features");
    }

    @Override
    public CompletableFuture<?> read() {
        return send("GET", "/warehouse");
    }

    @Override
    public CompletableFuture<?> sell() {
        return send("POST", "/warehouse/sell");
    }

    @Override
    public CompletableFuture<?> trigger() {
        return send("POST", "/warehouse/job");
    }

    @Override
    public boolean isHealthy() {
        return isUp("/q/health");
    }

    @Override
    public boolean isReady() {
        return isUp("/q/health/ready");
    }

    @Override
    public String log() {
        try {
            return Files.readString(logFile);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }

    private boolean isUp(String path) {
        return send("GET", path).handle((ignored, failure) -> failure == null).join();
    }

    private CompletableFuture<?> send(String method, String path) {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                .method(method, HttpRequest.BodyPublishers.noBody())
                .timeout(Patience.LIMIT.multipliedBy(2))
                .build();
        return HTTP.sendAsync(request, HttpResponse.BodyHandlers.ofString()).thenAccept(response -> {
            if (response.statusCode() >= 300) {
                throw new IllegalStateException(response.statusCode() + " " + response.body() + "; see " + logFile);
            }
        });
    }
}
