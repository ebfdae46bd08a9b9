package io.reactivelock.spring.example;

import io.reactivelock.testservers.internal.Jvm;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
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

    /** Completes when the process is paused. */
    Mono<Void> stopped() {
        return Mono.fromCallable(this::state)
                .subscribeOn(Schedulers.boundedElastic())
                .filter(state -> state.startsWith("T"))
                .repeatWhenEmpty(looks -> looks.delayElements(LOOK_EVERY))
                .then();
    }

    private String state() throws IOException {
        Process ps = new ProcessBuilder("ps", "-o", "stat=", "-p", String.valueOf(process.pid())).start();
        return new String(ps.getInputStream().readAllBytes(), StandardCharsets.US_ASCII).strip();
    }

    /** Resumes the process. */
    Mono<Void> goOn() {
        return ProcessSignal.CONT.send(process.pid());
    }

    /** Starts a graceful shutdown, and completes when the process has exited. */
    Mono<Void> shutDown() {
        return Mono.fromRunnable(process::destroy)
                .then(Mono.fromFuture(process::onExit))
                .then();
    }

    /** Kills the process, even if it is paused. */
    @Override
    public void close() {
        process.destroyForcibly();
    }
}
