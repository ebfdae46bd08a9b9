package io.reactivelock.redis;

import static io.reactivelock.Waiting.PATIENCE;

import io.lettuce.core.SetArgs;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.ForeignEntryContract;
import io.reactivelock.testkit.LockNotesContract;
import io.reactivelock.testkit.ShortLivedProcessContract;
import io.reactivelock.testkit.WaitQueueContract;
import io.reactivelock.testservers.RedisExtension;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Execution(ExecutionMode.CONCURRENT)
@Tag("delayed")
class RedisContractTest
        implements WaitQueueContract,
                LockNotesContract,
                ForeignEntryContract,
                RedisDirectoryContract,
                ShortLivedProcessContract {
    @RegisterExtension
    static final RedisExtension REDIS = new RedisExtension();

    private RedisFixture fixture;
    private RedisLockBackend backend;

    @BeforeEach
    void open() {
        fixture = new RedisFixture(REDIS.server());
        backend = fixture.otherBackend();
    }

    @AfterEach
    void close() {
        backend.close().block(PATIENCE);
        fixture.close();
    }

    @Override
    public LockBackend backend() {
        return backend;
    }

    @Override
    public LockBackend another() {
        return RedisLockBackend.create(REDIS.server().uri()).keyPrefix(fixture.prefix);
    }

    @Override
    public List<ForeignEntry> foreignEntries(String lockName) {
        String lock = fixture.lockKey(lockName);
        return List.of(
                entry(lock, () -> fixture.redis().lpush(lock, "foreign")),
                entry(lock, () -> fixture.redis().set(lock, "foreign", SetArgs.Builder.px(60_000))),
                entry(lock, () -> fixture.redis().set(lock, "12345678901234567890")),
                entry(lock, () -> fixture.redis().set(lock, "1234567890123456-abc" + "0123456789abcdef" + "0003600")));
    }

    private ForeignEntry entry(String key, Runnable put) {
        return new ForeignEntry() {
            @Override
            public void put() {
                remove();
                put.run();
            }

            @Override
            public Object read() {
                return HexFormat.of().formatHex(fixture.redis().dump(key));
            }

            @Override
            public void remove() {
                fixture.redis().del(key);
            }
        };
    }
}
