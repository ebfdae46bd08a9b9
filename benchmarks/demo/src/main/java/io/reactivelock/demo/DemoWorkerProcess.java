package io.reactivelock.demo;

import io.reactivelock.testservers.internal.Jvm;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** The parent's handle for one {@link DemoWorker}. Thread-safe. */
final class DemoWorkerProcess implements AutoCloseable {
    /** A marker early on the command line that identifies a worker in a process list. */
    static final String MARK = "-Dreactivelock.demo.worker=";

    /**
     * A script that resumes a worker. It waits for the end of its input, which comes when this JVM closes the stream or
     * dies. Because SIGSTOP can arrive late, it then repeats SIGCONT until the worker or the script is killed.
     */
    private static final String CONTINUE =
            "trap '' INT HUP TERM; cat > /dev/null; while kill -CONT \"$1\"; do sleep 1; done";

    /** Longer than the longest pause and than a buyer's wait time. */
    private static final Duration PATIENCE = Duration.ofMinutes(5);

    private final int number;
    private final Process process;
    private final Writer commands;
    private final AtomicLong ids = new AtomicLong();
    private final Map<Long, Sinks.Many<Event>> answers = new ConcurrentHashMap<>();
    private volatile @Nullable DemoException ended;
    private volatile boolean closing;

    private DemoWorkerProcess(int number, Process process) {
        this.number = number;
        this.process = process;
        this.commands = process.outputWriter(StandardCharsets.UTF_8);
    }

    /**
     * Starts a worker.
     *
     * @param number the number shown in messages
     */
    static DemoWorkerProcess start(int number) {
        try {
            Process process = command(number).redirectError(Redirect.INHERIT).start();
            DemoWorkerProcess worker = new DemoWorkerProcess(number, process);
            Thread reader = new Thread(worker::readEvents, "worker-" + number);
            reader.setDaemon(true);
            reader.start();
            return worker;
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start a worker process", e);
        }
    }

    private static ProcessBuilder command(int number) {
        return Jvm.running(DemoWorker.class)
                .options(MARK + number, "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1")
                .command();
    }

    /** Returns the number shown in messages. */
    int number() {
        return number;
    }

    long pid() {
        return process.pid();
    }

    /**
     * Sends a command on subscription, and emits its events until the command is finished.
     *
     * @param command creates the command for a given id
     */
    Flux<Event> tell(LongFunction<Command> command) {
        return Flux.defer(() -> {
            long id = ids.incrementAndGet();
            Sinks.Many<Event> answer = Sinks.many().unicast().onBackpressureBuffer();
            answers.put(id, answer);
            send(command.apply(id));
            DemoException end = ended;
            if (end != null) {
                answer.tryEmitError(end);
            }
            return answer.asFlux()
                    .timeout(
                            PATIENCE,
                            Mono.error(() -> new DemoException("Process " + number + " did not reply within "
                                    + PATIENCE.toSeconds() + " seconds.")));
        });
    }

    private synchronized void send(Command command) {
        try {
            commands.write(JsonLines.line(command));
            commands.write('\n');
            commands.flush();
        } catch (IOException e) {
            throw new DemoException("Process " + number + " has stopped accepting commands.", e);
        }
    }

    /**
     * Prepares to resume the paused worker. It resumes when the result is subscribed to, or when this JVM ends.
     *
     * @return a {@code Mono} that completes when the worker runs again
     */
    Mono<Void> prepareResume() {
        Process helper;
        try {
            helper = new ProcessBuilder("sh", "-c", CONTINUE, "continue", Long.toString(process.pid()))
                    .redirectOutput(Redirect.DISCARD)
                    .redirectError(Redirect.DISCARD)
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot resume a paused process", e);
        }
        return Mono.defer(() -> {
                    endInput(helper);
                    return tell(Command.Resume::new).then();
                })
                .doFinally(end -> helper.destroyForcibly());
    }

    private static void endInput(Process helper) {
        try {
            helper.getOutputStream().close();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot resume a paused process", e);
        }
    }

    private void readEvents() {
        try (BufferedReader events = process.inputReader(StandardCharsets.UTF_8)) {
            for (String line = events.readLine(); line != null; line = events.readLine()) {
                if (line.startsWith("{")) {
                    dispatch(JsonLines.read(line, Event.class));
                } else {
                    System.err.println(line); // output of the worker's JVM, not an event
                }
            }
            end(new DemoException(
                    "Process " + number + " exited unexpectedly with exit code " + process.waitFor() + "."));
        } catch (IOException e) {
            end(new DemoException("Process " + number + " cannot be reached: " + e.getMessage() + ".", e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void dispatch(Event event) {
        Sinks.Many<Event> answer = answers.get(event.id());
        if (answer == null) {
            throw new IllegalStateException("reply to an unknown command: " + event);
        }
        if (event instanceof Event.Failed failed) {
            end(new DemoException(failed.sentence()));
            return;
        }
        answer.emitNext(event, Sinks.EmitFailureHandler.FAIL_FAST);
        if (event instanceof Event.Done || event instanceof Event.Closed) {
            answers.remove(event.id());
            answer.emitComplete(Sinks.EmitFailureHandler.FAIL_FAST);
        }
    }

    private void end(DemoException why) {
        if (closing) {
            return;
        }
        ended = why;
        answers.values().forEach(answer -> answer.tryEmitError(why));
    }

    /** Kills the process, even if it is paused. Idempotent. */
    @Override
    public void close() {
        closing = true;
        process.destroyForcibly();
        try {
            process.waitFor();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
