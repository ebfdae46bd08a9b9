package io.reactivelock.spring.example;

import io.reactivelock.testservers.internal.Jvm;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.time.Duration;
import java.util.Map;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/** An instance of the shop, in a process of its own. */
final class ShopProcess implements AutoCloseable {
    private static final Duration LOOK_EVERY = Duration.ofMillis(200);

    private final Process process;
    private final int port;
    private final WebClient http;

    private ShopProcess(Process process, int port) {
        this.process = process;
        this.port = port;
        http = WebClient.create("http://localhost:" + port);
    }

    static ShopProcess start(int port, Map<String, String> settings, Redirect output) {
        ProcessBuilder java = Jvm.running(ShopApplication.class)
                .options("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1")
                .arguments("--server.port=" + port)
                .command();
        settings.forEach((name, value) -> java.command().add("--" + name + "=" + value));
        try {
            Process process = Jvm.start(java.redirectOutput(output).redirectError(output));
            return new ShopProcess(process, port);
        } catch (IOException e) {
            throw new UncheckedIOException("could not start the shop process", e);
        }
    }

    /** Completes when the instance is healthy. Fails if its process exits. */
    Mono<Void> opened() {
        return http.get()
                .uri("/actuator/health")
                .retrieve()
                .toBodilessEntity()
                .retryWhen(Retry.fixedDelay(Long.MAX_VALUE, LOOK_EVERY).filter(down -> process.isAlive()))
                .then();
    }

    int port() {
        return port;
    }

    WebClient http() {
        return http;
    }

    /** Starts a graceful shutdown, and completes when the process has exited. */
    Mono<Void> shutDown() {
        return Mono.fromRunnable(process::destroy)
                .then(Mono.fromFuture(process::onExit))
                .then();
    }

    /** Kills the process. */
    @Override
    public void close() {
        process.destroyForcibly();
    }
}
