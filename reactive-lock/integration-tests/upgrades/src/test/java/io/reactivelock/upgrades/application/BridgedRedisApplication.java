package io.reactivelock.upgrades.application;

import java.util.List;

/** Takes each lock in both key formats, as the first step of an upgrade from f91fa14 does. Runs on today's code only. */
public final class BridgedRedisApplication extends RedisApplication {
    public BridgedRedisApplication(List<String> address) {
        super(address, backend -> backend.legacyKeyPrefix("reactive-lock"));
    }
}
