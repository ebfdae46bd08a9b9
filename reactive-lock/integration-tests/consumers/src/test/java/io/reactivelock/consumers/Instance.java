package io.reactivelock.consumers;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.testservers.Orphans;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** A running web application, which prints its port. */
final class Instance implements AutoCloseable {
    static final Duration PATIENCE = Duration.ofMinutes(3);

    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private final Path output;
    private final Process process;

    Instance(Program program, Path output, String... arguments) throws IOException {
        this.output = output;
        this.process = program.start("shop.Shop", output, arguments);
        Orphans.prevent(process.toHandle());
    }

    /** Waits until the application has printed a pattern so many times, and returns its last group. */
    String awaitOutput(String pattern, int times) {
        return Mono.fromCallable(() -> {
                    boolean wasAlive = process.isAlive();
                    String printed = Files.readString(output);
                    assertThat(wasAlive).as("the application runs: %s", printed).isTrue();
                    List<String> found = Pattern.compile(pattern)
                            .matcher(printed)
                            .results()
                            .map(match -> match.group(match.groupCount()))
                            .toList();
                    return found.size() < times ? null : found.get(times - 1);
                })
                .subscribeOn(Schedulers.boundedElastic())
                .repeatWhenEmpty(early -> early.delayElements(Duration.ofMillis(50)))
                .blockOptional(PATIENCE)
                .orElseThrow();
    }

    URI awaitAddress() {
        return URI.create("http://127.0.0.1:" + awaitOutput("Port: (\\d+)\\R", 1));
    }

    static CompletableFuture<HttpResponse<String>> send(String method, URI address) {
        HttpRequest request = HttpRequest.newBuilder(address)
                .method(method, HttpRequest.BodyPublishers.noBody())
                .timeout(PATIENCE)
                .build();
        return HTTP.sendAsync(request, HttpResponse.BodyHandlers.ofString());
    }

    void resume() throws IOException, InterruptedException {
        Process kill = new ProcessBuilder("sh", "-c", "kill -CONT " + process.pid()).start();
        assertThat(kill.waitFor()).isZero();
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
