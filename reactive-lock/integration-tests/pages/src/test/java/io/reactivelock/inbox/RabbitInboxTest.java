package io.reactivelock.inbox;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.ShutdownSignalException;
import io.reactivelock.testservers.BrokerExtension;
import io.reactivelock.testservers.TcpFaults;
import io.reactivelock.testservers.TcpProxy;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("nightly")
class RabbitInboxTest extends InboxContract {
    @RegisterExtension
    static final BrokerExtension RABBITMQ = BrokerExtension.rabbitMq();

    @Override
    RabbitQueues queues() {
        return new RabbitQueues(RABBITMQ.port());
    }

    @Test
    void lostAcknowledgementAndConnectionEndTheConsumerAndRepeatNoEffect() throws Exception {
        queues().publish(queue, "a", "100");
        try (TcpProxy proxy = TcpProxy.to("127.0.0.1", RABBITMQ.port())) {
            RunningConsumer cut = start(new RabbitQueues(proxy.port()), (id, body) -> {
                proxy.swallowRequests();
                return inbox.handle(id, body);
            });
            cut.awaitHandled(1);
            proxy.cut(TcpFaults.Cut.RESET);

            assertThatThrownBy(cut::awaitEnd).hasStackTraceContaining(ShutdownSignalException.class.getName());
        }

        assertThat(start(inbox::handle).drain(1)).containsExactly("a");
        assertThat(deposits()).containsExactly(100L);
    }

    @Test
    void deletedQueueEndsTheConsumer() throws Exception {
        queues().publish(queue, "a", "100");
        RunningConsumer consumer = start(inbox::handle);
        consumer.awaitHandled(1);

        queues().delete(queue);

        assertThatThrownBy(consumer::awaitEnd).hasRootCauseMessage("the broker cancelled the consumer");
    }
}
