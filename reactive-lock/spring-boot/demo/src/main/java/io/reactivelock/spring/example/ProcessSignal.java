package io.reactivelock.spring.example;

import java.io.IOException;
import java.io.UncheckedIOException;
import reactor.core.publisher.Mono;

/** Signals that pause and resume all threads of a process. */
enum ProcessSignal {
    STOP,
    CONT;

    /** Completes when the signal has been sent. */
    Mono<Void> send(long pid) {
        return Mono.fromFuture(() -> {
                    try {
                        return new ProcessBuilder("sh", "-c", "kill -" + name() + " " + pid)
                                .start()
                                .onExit();
                    } catch (IOException e) {
                        throw new UncheckedIOException("could not send a signal to process " + pid, e);
                    }
                })
                .then();
    }
}
