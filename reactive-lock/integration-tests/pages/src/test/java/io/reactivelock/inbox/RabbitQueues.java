package io.reactivelock.inbox;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.GetResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;

/** Quorum queues, as the page declares them. */
record RabbitQueues(int port) implements Queues {
    private ConnectionFactory broker() {
        ConnectionFactory broker = new ConnectionFactory();
        broker.setHost("127.0.0.1");
        broker.setPort(port);
        broker.setHandshakeTimeout((int) Await.LIMIT.toMillis());
        return broker;
    }

    @Override
    public void create(String queue) throws Exception {
        try (Connection connection = broker().newConnection()) {
            RabbitInbox.declare(connection.createChannel(), queue);
        }
    }

    void delete(String queue) throws Exception {
        try (Connection connection = broker().newConnection()) {
            connection.createChannel().queueDelete(queue);
        }
    }

    @Override
    public void publish(String queue, String id, String body) throws Exception {
        try (Connection connection = broker().newConnection()) {
            Channel channel = connection.createChannel();
            channel.confirmSelect();
            channel.basicPublish(
                    "", queue, new AMQP.BasicProperties.Builder().messageId(id).build(), body.getBytes(UTF_8));
            channel.waitForConfirmsOrDie(Await.LIMIT.toMillis());
        }
    }

    @Override
    public void consume(String queue, BiPredicate<String, byte[]> inbox, CompletableFuture<Void> stop)
            throws Exception {
        RabbitInbox.consume(broker(), queue, inbox, stop);
    }

    @Override
    public List<String> deadLetters(String queue, int count) throws Exception {
        try (Connection connection = broker().newConnection()) {
            Channel channel = connection.createChannel();
            List<String> bodies = new ArrayList<>();
            Await.until("the dead letters", () -> {
                GetResponse dead = channel.basicGet(queue + ".dead", true);
                if (dead != null) {
                    bodies.add(new String(dead.getBody(), UTF_8));
                }
                return bodies.size() >= count;
            });
            return bodies;
        }
    }
}
