package io.reactivelock.redis;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.redis.RedisFixture.command;
import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisURI;
import io.lettuce.core.resource.ClientResources;
import io.netty.resolver.AddressResolver;
import io.netty.resolver.AddressResolverGroup;
import io.netty.resolver.InetNameResolver;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Promise;
import io.reactivelock.LockBackendException;
import io.reactivelock.testservers.RedisServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/** Messages name the event, the lock, the server and a remedy. They never contain a password. */
@Tag("full")
class RedisMessagesTest {
    private static final String SECRET = "topsecret";

    @Test
    void namesAnUnreachableServerWithoutItsPassword() {
        RedisServer server = RedisServer.start();
        String address = server.host() + ":" + server.port();
        server.close();
        RedisLockBackend backend = RedisLockBackend.create("redis://locks:" + SECRET + "@" + address);

        assertThat(message(backend.tryAcquire(command("order:42", holder()))))
                .startsWith("lock 'order:42': cannot connect to Redis; see that it runs")
                .contains(address, "Connection refused")
                .doesNotContain(SECRET);
        for (Publisher<?> call : List.of(backend.connect(), backend.ping(), backend.signals())) {
            assertThat(message(call)).startsWith("cannot connect to Redis").contains(address);
        }
        backend.close().block(PATIENCE);
    }

    @Test
    void explainsARefusedLogin() {
        try (RedisServer server = RedisServer.start("requirepass another")) {
            String address = server.host() + ":" + server.port();
            assertThat(message(RedisLockBackend.create("redis://" + address)))
                    .contains("Redis wants a password", address);
            assertThat(message(RedisLockBackend.create("redis://:" + SECRET + "@" + address)))
                    .contains("Redis refused the user or the password", address)
                    .doesNotContain(SECRET);
        }
    }

    /** The login fails before the first Sentinel command, so an ordinary server can take the sentinel's place. */
    @Test
    void explainsThatSentinelsNeedTheirOwnPassword() {
        try (RedisServer sentinel = RedisServer.start("requirepass " + SECRET)) {
            String uri = "redis-sentinel://" + SECRET + "@" + sentinel.host() + ":" + sentinel.port() + "#main";
            RedisURI wrong = RedisURI.create(uri);
            wrong.getSentinels().forEach(each -> each.setAuthentication("another"));

            assertThat(List.of(message(RedisLockBackend.create(uri)), message(RedisLockBackend.create(wrong))))
                    .allSatisfy(text ->
                            assertThat(text).contains("RedisURI.getSentinels()").doesNotContain(SECRET));
        }
    }

    @Test
    void namesAMissingPermission() {
        try (RedisServer server = RedisServer.start("user default on nopass ~* &* +@all -evalsha")) {
            assertThat(message(RedisLockBackend.create(server.uri())))
                    .contains("this Redis user lacks a right", "evalsha", server.host() + ":" + server.port());
        }
    }

    @Test
    @DisplayName("a database number without the permission for SELECT names +select")
    void namesTheMissingSelectPermission() {
        try (RedisServer server = RedisServer.start("user default on nopass ~* &* +@all -select")) {
            assertThat(message(RedisLockBackend.create("redis://" + server.host() + ":" + server.port() + "/3")))
                    .contains("the database number in the Redis URI needs +select");
        }
    }

    @Test
    void explainsTlsOnOnlyOneSide() {
        try (RedisServer server = RedisServer.start()) {
            String address = server.host() + ":" + server.port();
            assertThat(message(RedisLockBackend.create("rediss://" + address + "?timeout=1s")))
                    .contains("see that both sides use TLS, or neither", address);
        }
    }

    @Test
    void namesAnUnknownHost() {
        ClientResources resources =
                ClientResources.builder().addressResolverGroup(new NoHosts()).build();
        RedisClient client = RedisClient.create(resources, "redis://locks:" + SECRET + "@redis.invalid");
        assertThat(message(RedisLockBackend.create(client)))
                .contains("there is no host of this name", "redis.invalid:6379")
                .doesNotContain(SECRET);
        client.shutdown();
        assertThat(resources.shutdown(0, 2, TimeUnit.SECONDS).awaitUninterruptibly(1, TimeUnit.MINUTES))
                .isTrue();
    }

    @Test
    @DisplayName("an unknown command is quoted without its arguments, which may contain a password")
    void argumentsAreNotQuoted() {
        String reply = "ERR unknown command `AUTH`, with args beginning with: `" + SECRET + "`, ";
        LockBackendException failure = RedisErrors.map("a", "redis:6379", new RedisCommandExecutionException(reply));
        assertThat(failure).hasMessageContaining("(redis:6379: ERR unknown command `AUTH`)");
    }

    @Test
    void longRepliesAreCut() {
        LockBackendException failure =
                RedisErrors.map("a", "redis:6379", new RedisCommandExecutionException("ERR " + "x".repeat(10_000)));
        assertThat(failure.getMessage()).hasSizeLessThan(300);
    }

    @Test
    void namesTheSentinelsWithoutThePassword() {
        assertThat(FailureText.address(RedisURI.create("redis-sentinel://" + SECRET + "@a:1,b:2#main")))
                .isEqualTo("sentinels a:1, b:2, master main");
    }

    private static String message(RedisLockBackend backend) {
        // Lettuce may report the end of a refused connection instead of the server's reply
        String message = message(backend.tryAcquire(command("a", holder()))
                .retryWhen(Retry.max(20).filter(e -> e.toString().contains("closed prematurely"))));
        backend.close().block(PATIENCE);
        return message;
    }

    private static String message(Publisher<?> call) {
        return get(Mono.from(call)
                .then(Mono.<String>error(new AssertionError("no failure")))
                .onErrorResume(LockBackendException.class, e -> Mono.just(e.getMessage())));
    }

    /** Fails every lookup without using the network. */
    private static final class NoHosts extends AddressResolverGroup<InetSocketAddress> {
        @Override
        protected AddressResolver<InetSocketAddress> newResolver(EventExecutor executor) {
            return new InetNameResolver(executor) {
                @Override
                protected void doResolve(String name, Promise<InetAddress> result) {
                    result.setFailure(new UnknownHostException(name));
                }

                @Override
                protected void doResolveAll(String name, Promise<List<InetAddress>> result) {
                    result.setFailure(new UnknownHostException(name));
                }
            }.asAddressResolver();
        }
    }
}
