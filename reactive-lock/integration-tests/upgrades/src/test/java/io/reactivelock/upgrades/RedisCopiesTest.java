package io.reactivelock.upgrades;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.releases.Release;
import io.reactivelock.upgrades.application.RedisApplication;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;

@DisplayName("Redis with an eviction policy across releases")
class RedisCopiesTest extends RedisStoreContract {
    private static final String COPY = ":copy";

    RedisCopiesTest() {
        super("redis-copies", "volatile-lru");
    }

    @Override
    Stream<Release> releases() {
        return Release.since(Release.MAIN_8EF5EB368);
    }

    /** Evicts the held locks, held permits and notes first, so that the check depends on their copies. */
    @Override
    void check(String part, RedisApplication today) throws Exception {
        String[] originals = redis.keys("*" + COPY).stream()
                .map(copy -> copy.substring(0, copy.length() - COPY.length()))
                .toArray(String[]::new);
        assertThat(originals).as("the keys with a copy").isNotEmpty();
        redis.del(originals);

        super.check(part, today);
    }
}
