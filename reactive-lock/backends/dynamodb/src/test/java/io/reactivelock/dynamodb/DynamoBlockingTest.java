package io.reactivelock.dynamodb;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.dynamodb.DynamoFixture.LEASE;
import static io.reactivelock.dynamodb.DynamoFixture.command;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.BlockingCanary;
import io.reactivelock.Holder;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.testservers.OptionalServer;
import io.reactivelock.testservers.OptionalServerExtension;
import java.net.URI;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;

/** G1: no call blocks a non-blocking thread, including the first call. */
@Tag("nightly")
class DynamoBlockingTest implements BlockingCanary {
    @RegisterExtension
    static final OptionalServerExtension DYNAMODB = new OptionalServerExtension(OptionalServer.DYNAMODB);

    @Test
    @DisplayName("G1: nothing blocks")
    void nothingBlocks() {
        DynamoFixture.client().close();
        // a fresh client, which has sent no request yet
        try (DynamoDbAsyncClient client = DynamoFixture.client(URI.create(OptionalServer.DYNAMODB.address()), LEASE)) {
            DynamoLockBackend backend = DynamoLockBackend.create(client, DynamoFixture.TABLE);
            Holder holder = holder();
            Mono<List<RenewalResult>> cycle = Mono.defer(() -> backend.tryAcquire(command("blocking", holder)))
                    .then(backend.tryAcquire(command("blocking", holder())))
                    .then(backend.renew(List.of(new Renewal("blocking", holder, LEASE)))
                            .collectList())
                    .delayUntil(renewed -> backend.release("blocking", holder))
                    .delayUntil(renewed -> backend.close());

            assertThat(get(cycle.subscribeOn(Schedulers.parallel())))
                    .containsExactly(new RenewalResult.Renewed(holder, LEASE));
        }
    }
}
