package io.reactivelock.integration;

import io.reactivelock.spi.LockBackend;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;

@DisplayName("A LeaseLockRegistry on Redis")
@Tag("nightly")
class OnRedisTest extends OnStore {
    @Override
    LockBackend backend(Servers on) {
        return on.redisBackend();
    }
}
