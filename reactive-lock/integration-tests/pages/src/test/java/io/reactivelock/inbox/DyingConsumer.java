package io.reactivelock.inbox;

import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.testservers.internal.Jvm;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;

/** A process that halts between its first commit and the acknowledgement. As with kill -9, no cleanup runs. */
final class DyingConsumer {
    static final int HALTED = 77;

    private DyingConsumer() {}

    static Process start(Queues queues, String queue, String database, Protection protection, Path log)
            throws IOException {
        Jvm jvm = Jvm.running(DyingConsumer.class)
                .options("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1")
                .arguments(queues instanceof KafkaQueues ? "kafka" : "rabbitmq", String.valueOf(queues.port()))
                .arguments(queue, database, protection.name());
        return Jvm.start(jvm.command().redirectErrorStream(true).redirectOutput(log.toFile()));
    }

    public static void main(String[] args) throws Exception {
        int port = Integer.parseInt(args[1]);
        // the shortest session that Kafka accepts, because the group waits that long for a dead member
        Queues queues = args[0].equals("kafka")
                ? new KafkaQueues(port, Map.of("session.timeout.ms", 6_000))
                : new RabbitQueues(port);
        BiPredicate<String, byte[]> inbox =
                Protection.valueOf(args[4]).around(ConnectionFactories.get(args[3]), Deposits::book);
        CompletableFuture<Void> orphaned =
                ProcessHandle.current().parent().orElseThrow().onExit().thenRun(() -> {});
        queues.consume(
                args[2],
                (id, body) -> {
                    boolean committed = inbox.test(id, body);
                    Runtime.getRuntime().halt(HALTED);
                    return committed;
                },
                orphaned);
    }
}
