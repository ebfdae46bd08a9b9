package io.reactivelock.dynamodb;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.MovedEndpointContract;
import io.reactivelock.testservers.OptionalServer;
import io.reactivelock.testservers.OptionalServerExtension;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;

/** A client without time limits. The emulator does not replicate, so it plays both servers. */
@Tag("nightly")
class DynamoMovedEndpointTest implements MovedEndpointContract {
    @RegisterExtension
    static final OptionalServerExtension DYNAMODB = new OptionalServerExtension(OptionalServer.DYNAMODB);

    @Test
    @DisplayName("G10: reads and writes have a time limit, unless the client has its own")
    void limitsEachAttemptUnlessTheClientDoes() {
        List<Optional<Duration>> limits = new CopyOnWriteArrayList<>();
        ExecutionInterceptor recorder = new ExecutionInterceptor() {
            @Override
            public void beforeExecution(Context.BeforeExecution context, ExecutionAttributes attributes) {
                limits.add(context.request().overrideConfiguration().flatMap(it -> it.apiCallAttemptTimeout()));
            }
        };
        acquireAndClose(DynamoFixture.client(recorder));
        assertThat(limits).containsOnly(Optional.empty());

        limits.clear();
        acquireAndClose(DynamoFixture.client(URI.create(OptionalServer.DYNAMODB.address()), null, recorder));
        assertThat(limits).containsOnly(Optional.of(Duration.ofSeconds(5)));
    }

    private static void acquireAndClose(DynamoDbAsyncClient client) {
        try (client) {
            LockBackend backend = DynamoLockBackend.create(client, DynamoFixture.TABLE);
            get(backend.tryAcquire(DynamoFixture.command(holder().toString(), holder()))
                    .delayUntil(granted -> backend.close()));
        }
    }

    @Override
    public Set<OldServer> oldServers() {
        return Set.of(OldServer.STAYS_UP, OldServer.STOPS_ANSWERING);
    }

    @Override
    public Deployment deploy(OldServer old) {
        DynamoFixture.client().close(); // creates the table
        URI server = URI.create(OptionalServer.DYNAMODB.address());
        List<DynamoDbAsyncClient> clients = new ArrayList<>();
        return new Deployment() {
            @Override
            public InetSocketAddress first() {
                return new InetSocketAddress(server.getHost(), server.getPort());
            }

            @Override
            public LockBackend open(InetSocketAddress address) {
                DynamoDbAsyncClient client = DynamoFixture.client(
                        URI.create("http://" + address.getHostString() + ":" + address.getPort()), null);
                clients.add(client);
                return DynamoLockBackend.create(client, DynamoFixture.TABLE);
            }

            @Override
            public InetSocketAddress failOver() {
                return first();
            }

            @Override
            public void close() {
                clients.forEach(DynamoDbAsyncClient::close);
            }
        };
    }
}
