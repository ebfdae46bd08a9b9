package io.reactivelock.inbox;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.BiPredicate;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

final class KafkaInbox {
    static void consume(
            Map<String, Object> settings, String topic, BiPredicate<String, byte[]> inbox, CompletableFuture<Void> stop)
            throws InterruptedException, ExecutionException {
        Map<String, Object> config = new HashMap<>(settings);
        config.put("enable.auto.commit", false); // otherwise close() acknowledges the rest of a failed batch
        config.put("auto.offset.reset", "earliest");
        config.put("isolation.level", "read_committed");
        config.put("max.poll.records", 50);
        try (var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
                var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
            consumer.subscribe(List.of(topic));
            while (!stop.isDone()) {
                for (var in : consumer.poll(Duration.ofSeconds(1))) {
                    if (!inbox.test(id(in), in.value())) {
                        var dead = new ProducerRecord<>(topic + ".dead", null, in.key(), in.value(), in.headers());
                        producer.send(dead).get();
                    }
                }
                try {
                    consumer.commitSync();
                } catch (CommitFailedException | RebalanceInProgressException e) {
                    System.getLogger("inbox").log(System.Logger.Level.INFO, "rebalance: the batch may come again");
                }
            }
        }
    }

    /** Decodes as ISO 8859-1, because UTF-8 would turn different binary ids into the same text. */
    private static String id(ConsumerRecord<?, ?> in) {
        Header id = in.headers().lastHeader("message-id");
        return id == null || id.value() == null ? null : new String(id.value(), ISO_8859_1);
    }
}
