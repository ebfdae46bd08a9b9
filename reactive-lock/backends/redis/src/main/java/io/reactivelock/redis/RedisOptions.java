package io.reactivelock.redis;

import io.reactivelock.shared.internal.Checks;
import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The checked options of a backend. The methods of {@link RedisLockBackend} with the same names describe them. */
record RedisOptions(
        String keyPrefix,
        @Nullable String legacyKeyPrefix,
        Duration retention,
        Duration claimTime,
        @Nullable Replicas replicas) {
    /** Also makes a prefix safe inside a Lua string. */
    private static final Pattern KEY_PREFIX = Pattern.compile("[A-Za-z0-9._:-]{1,64}");

    private static final Duration MIN_CLAIM_TIME = Duration.ofMillis(10);
    private static final Duration MAX_CLAIM_TIME = Duration.ofMinutes(1);
    private static final Duration MIN_RETENTION = Duration.ofMinutes(1);
    private static final Duration MAX_RETENTION = Duration.ofDays(100);

    static final RedisOptions DEFAULTS =
            new RedisOptions("lock", null, Duration.ofHours(1), Duration.ofSeconds(1), null);

    RedisOptions {
        checkPrefixes(keyPrefix, legacyKeyPrefix);
        checkRetention(retention);
        Checks.inRange("claim time", claimTime, MIN_CLAIM_TIME, MAX_CLAIM_TIME);
    }

    RedisOptions withPrefixes(String prefix, @Nullable String legacyPrefix) {
        return new RedisOptions(prefix, legacyPrefix, retention, claimTime, replicas);
    }

    RedisOptions withRetention(Duration value) {
        return new RedisOptions(keyPrefix, legacyKeyPrefix, value, claimTime, replicas);
    }

    RedisOptions withClaimTime(Duration value) {
        return new RedisOptions(keyPrefix, legacyKeyPrefix, retention, value, replicas);
    }

    RedisOptions withReplicas(Replicas value) {
        return new RedisOptions(keyPrefix, legacyKeyPrefix, retention, claimTime, value);
    }

    private static void checkPrefixes(String prefix, @Nullable String legacyPrefix) {
        checkPrefix(prefix);
        if (legacyPrefix != null) {
            checkPrefix(legacyPrefix);
        }
        if (prefix.equals(legacyPrefix)) {
            throw new IllegalArgumentException("the key prefix must differ from the legacy key prefix '" + prefix
                    + "', or both formats would share their queue keys; first set a key prefix such as '" + prefix
                    + ":v2'");
        }
    }

    private static void checkPrefix(String prefix) {
        if (!KEY_PREFIX.matcher(prefix).matches()) {
            throw new IllegalArgumentException(
                    "a key prefix has 1 to 64 letters, digits and . _ : -, unlike " + Texts.quoted(prefix));
        }
    }

    private static void checkRetention(Duration value) {
        boolean isWhole = value.equals(Duration.ofSeconds(value.toSeconds()));
        if (value.compareTo(MIN_RETENTION) < 0 || value.compareTo(MAX_RETENTION) > 0 || !isWhole) {
            throw new IllegalArgumentException("the retention is from " + Texts.duration(MIN_RETENTION) + " to "
                    + Texts.duration(MAX_RETENTION) + " in whole seconds, not " + Texts.duration(value));
        }
    }
}
