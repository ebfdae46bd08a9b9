package io.reactivelock.inbox;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Topics of one partition.
 *
 * @param timeouts settings of the consumer that replace the defaults
 */
record KafkaQueues(int port, Map<String, Object> timeouts) implements Queues {
    KafkaQueues(int port) {
        this(port, Map.of());
    }

    private Map<String, Object> server() {
        return Map.of("bootstrap.servers", "127.0.0.1:" + port);
    }

    @Override
    public void create(String queue) throws Exception {
        try (Admin admin = Admin.create(server())) {
            admin.createTopics(List.of(new NewTopic(queue, 1, (short) 1), new NewTopic(queue + ".dead", 1, (short) 1)))
                    .all()
                    .get();
        }
    }

    @Override
    public void publish(String queue, String id, String body) throws Exception {
        publishBinary(queue, id == null ? null : id.getBytes(UTF_8), body);
    }

    void publishBinary(String queue, byte[] id, String body) throws Exception {
        try (var producer = new KafkaProducer<>(server(), new StringSerializer(), new StringSerializer())) {
            ProducerRecord<String, String> message = new ProducerRecord<>(queue, body);
            if (id != null) {
                message.headers().add("message-id", id);
            }
            producer.send(message).get();
        }
    }

    @Override
    public void consume(String queue, BiPredicate<String, byte[]> inbox, CompletableFuture<Void> stop)
            throws Exception {
        Map<String, Object> settings = new HashMap<>(server());
        settings.put("group.id", queue);
        settings.putAll(timeouts);
        KafkaInbox.consume(settings, queue, inbox, stop);
    }

    @Override
    public List<String> deadLetters(String queue, int count) throws Exception {
        try (var consumer = new KafkaConsumer<>(server(), new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(new TopicPartition(queue + ".dead", 0)));
            consumer.seekToBeginning(consumer.assignment());
            List<String> bodies = new ArrayList<>();
            Await.until("the dead letters", () -> {
                consumer.poll(Duration.ofMillis(100)).forEach(dead -> bodies.add(dead.value()));
                return bodies.size() >= count;
            });
            return bodies;
        }
    }
}
