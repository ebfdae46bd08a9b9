package io.reactivelock.command;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatNoException;

import io.reactivelock.command.store.Address;
import io.reactivelock.etcd.EtcdLockBackend;
import io.reactivelock.kubernetes.KubernetesLockBackend;
import io.reactivelock.mongodb.MongoLockBackend;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.zookeeper.ZooKeeperLockBackend;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.assertj.core.util.Throwables;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests every factory that parses an address. This module is the one that depends on all of those stores. */
class StoreFactoriesTest {
    private static final List<String> PADDINGS = List.of(" %s ", "%s\r\n", "\uFEFF%s\n", "%s\u00A0");

    private static LockBackend create(String store, String address) {
        return switch (store) {
            case "redis" -> RedisLockBackend.create(address);
            case "etcd" -> EtcdLockBackend.create(address);
            case "mongodb" -> MongoLockBackend.create(address);
            case "zookeeper" -> ZooKeeperLockBackend.create(address);
            case "kubernetes" ->
                KubernetesLockBackend.builder().url(address).namespace("shop").build();
            default -> throw new AssertionError(store);
        };
    }

    @ParameterizedTest
    @CsvSource({"redis, redis://", "etcd, http://", "mongodb, mongodb://", "zookeeper, ''", "kubernetes, http://"})
    void ignoresPaddingAndTheCaseOfTheScheme(String store, String scheme) {
        for (String padding : PADDINGS) {
            String address = padding.formatted(scheme.toUpperCase(Locale.ROOT) + "127.0.0.1:1");

            assertThatNoException()
                    .as(address)
                    .isThrownBy(() -> create(store, address).close().block(PATIENCE));
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            redis      | redis://:s3cret^@127.0.0.1:1
            redis      | redis://:s3cret%@127.0.0.1:1
            redis      | redis://:x/s3cret@127.0.0.1:1
            redis      | redis://me:s3cret#x@127.0.0.1:1
            redis      | redis://s3cret#x@127.0.0.1:1
            redis      | redis://s3cret#x=y@127.0.0.1:1
            redis      | redis://s3cret?x@127.0.0.1:1
            redis      | redis://me:s3cret
            redis      | redis://127.0.0.1:1?password=s3cret^
            redis      | redis-sentinel://:s3cret/x@127.0.0.1:1#master
            redis      | 127.0.0.1:1,password=s3cret
            etcd       | http://me:s3cret^@127.0.0.1:1
            etcd       | etcd://me:s3cret@127.0.0.1:1
            mongodb    | mongodb://me:s3cret/x@127.0.0.1:1
            mongodb    | mongodb://me:x/s3cret@127.0.0.1:1
            mongodb    | mongodb://127.0.0.1:1/?proxyPassword:s3cret
            mongodb    | mongodb://me:s3cret
            zookeeper  | me:s3cret@127.0.0.1:1
            zookeeper  | me:s3cret/x@127.0.0.1:1
            zookeeper  | zk://me:s3cret@127.0.0.1:1
            kubernetes | https://me:s3cret@127.0.0.1:1
            kubernetes | https://me:s3cret^/x@127.0.0.1:1
            """)
    void rejectsAnInvalidAddressWithoutShowingItsPassword(String store, String address) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> create(store, address))
                .satisfies(e -> assertThat(Throwables.getStackTrace(e)).doesNotContain("s3cret"))
                .withMessageContaining(" must be ");
    }

    @ParameterizedTest
    @ValueSource(strings = {"redis://127.0.0.1:1/2", "http://127.0.0.1:1,http://127.0.0.1:2"})
    void rlockIgnoresPaddingAndTheCaseOfTheScheme(String url, @TempDir Path folder) throws IOException {
        for (String padding : PADDINGS) {
            String typed = padding.formatted(url.toUpperCase(Locale.ROOT));
            Path file = Files.writeString(folder.resolve("store"), typed);

            assertThat(rlockStore(typed)).isEqualTo(rlockStore(url));
            assertThat(rlockStore(padding.formatted("@" + file))).isEqualTo(rlockStore(url));
        }
    }

    private static Address rlockStore(String variable) {
        return new Stores(new Arguments(List.of(), List.of(), false), Map.of("RLOCK_STORE", variable)).address();
    }
}
