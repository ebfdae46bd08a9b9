package io.reactivelock.zookeeper;

import static io.reactivelock.zookeeper.ZooKeeperFixture.command;
import static io.reactivelock.zookeeper.ZooKeeperFixture.holder;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

class PlaceTest {
    @Test
    @DisplayName("A1: a leaving waiter searches for its node only after its create has ended, even without a reply")
    void searchesForItsNodeOnlyAfterTheCreateHasEnded() {
        AtomicBoolean looked = new AtomicBoolean();
        Place place = new Place(command("a", holder()), own -> Mono.fromSupplier(() -> looked.getAndSet(true)));
        Sinks.One<LockQueue> answer = Sinks.one();
        place.entry(again -> answer.asMono()).subscribe(queue -> {}, lost -> {});

        place.remove().subscribe();
        assertThat(looked).isFalse();

        answer.tryEmitError(new IllegalStateException("the connection was lost"));
        assertThat(looked).isTrue();
        place.end();
    }
}
