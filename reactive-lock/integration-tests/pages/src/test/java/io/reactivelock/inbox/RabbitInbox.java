package io.reactivelock.inbox;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.DeliverCallback;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.BiPredicate;

final class RabbitInbox {
    static void declare(Channel channel, String queue) throws IOException {
        channel.queueDeclare(queue + ".dead", true, false, false, Map.of("x-queue-type", "quorum"));
        Map<String, Object> arguments = Map.of(
                "x-queue-type", "quorum",
                "x-dead-letter-exchange", "",
                "x-dead-letter-routing-key", queue + ".dead",
                "x-dead-letter-strategy", "at-least-once",
                "x-overflow", "reject-publish"); // required by that strategy
        channel.queueDeclare(queue, true, false, false, arguments);
    }

    static void consume(
            com.rabbitmq.client.ConnectionFactory broker,
            String queue,
            BiPredicate<String, byte[]> inbox,
            CompletableFuture<Void> stop)
            throws IOException, TimeoutException {
        CompletableFuture<Void> end = stop.copy();
        try (var connection = broker.newConnection()) {
            Channel channel = connection.createChannel();
            channel.basicQos(1); // no later message overtakes a failed one
            DeliverCallback deliver = (consumer, in) -> {
                long tag = in.getEnvelope().getDeliveryTag();
                try {
                    if (inbox.test(in.getProperties().getMessageId(), in.getBody())) {
                        channel.basicAck(tag, false);
                    } else {
                        channel.basicReject(tag, false); // to the dead letters
                    }
                } catch (IOException | RuntimeException e) {
                    end.completeExceptionally(e); // closing the connection returns the message to the queue
                }
            };
            channel.basicConsume(
                    queue,
                    false, // no automatic acknowledgement
                    deliver,
                    consumer -> end.completeExceptionally(new IOException("the broker cancelled the consumer")),
                    (consumer, signal) -> end.completeExceptionally(signal));
            end.join();
        }
    }
}
