package io.reactivelock.inbox;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.testservers.BrokerExtension;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("nightly")
class KafkaInboxTest extends InboxContract {
    @RegisterExtension
    static final BrokerExtension KAFKA = BrokerExtension.kafka();

    @Override
    KafkaQueues queues() {
        return new KafkaQueues(KAFKA.port());
    }

    @Test
    void binaryIdsStayDifferent() throws Exception {
        queues().publishBinary(queue, new byte[] {(byte) 0xfe}, "1");
        queues().publishBinary(queue, new byte[] {(byte) 0xff}, "2");

        assertThat(start(inbox::handle).drain(2)).hasSize(2);

        assertThat(deposits()).containsExactly(1L, 2L);
    }

    @Test
    void pausedConsumerLosesItsPartitionRepeatsNoEffectAndJoinsAgain() throws Exception {
        queues().publish(queue, "a", "1");
        queues().publish(queue, "b", "2");
        CompletableFuture<Void> paused = new CompletableFuture<>();
        CompletableFuture<Void> resume = new CompletableFuture<>();
        RunningConsumer slow =
                start(new KafkaQueues(KAFKA.port(), Map.of("max.poll.interval.ms", 3_000)), (id, body) -> {
                    paused.complete(null);
                    resume.join();
                    return inbox.handle(id, body);
                });
        try {
            Await.until("the pause", paused::isDone);
            assertThat(start(inbox::handle).drain(2)).containsExactly("a", "b");
        } finally {
            resume.complete(null);
        }
        queues().publish(queue, "c", "3");
        Await.until("the third deposit", () -> deposits().contains(3L));

        assertThat(slow.drain(2)).startsWith("a").contains("c");
        assertThat(deposits()).containsExactly(1L, 2L, 3L);
    }
}
