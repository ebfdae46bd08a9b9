package io.reactivelock.redis;

import org.jspecify.annotations.Nullable;

/**
 * The scripts for a backend's key formats.
 *
 * @param lock takes and releases locks, with the arguments and replies of {@code lock.lua}
 * @param renew renews leases, with the arguments and replies of {@code renew.lua}
 */
record LockScripts(RedisScript lock, RedisScript renew) {
    private static final LockScripts CURRENT =
            new LockScripts(RedisScript.load("lock.lua"), RedisScript.load("renew.lua"));

    /** Returns the usual scripts. With a legacy prefix, the bridge scripts wrap them, and they run unchanged. */
    static LockScripts of(@Nullable String legacyKeyPrefix) {
        if (legacyKeyPrefix == null) {
            return CURRENT;
        }
        String prefix = declareLegacyPrefix(legacyKeyPrefix);
        return new LockScripts(
                RedisScript.of(prefix
                        + function("lock(KEYS, ARGV)", "lock.lua")
                        + function("legacy_lock(key)", "legacy-keys.lua")
                        + RedisScript.source("bridge-lock.lua")),
                RedisScript.of(prefix
                        + function("current(KEYS, ARGV)", "renew.lua")
                        + RedisScript.source("bridge-renew.lua")));
    }

    static String declareLegacyPrefix(String legacyKeyPrefix) {
        return "local LEGACY_PREFIX = '" + legacyKeyPrefix + "'\n";
    }

    private static String function(String signature, String resource) {
        return "local function " + signature + "\n" + RedisScript.source(resource) + "\nend\n";
    }
}
