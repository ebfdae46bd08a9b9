package io.reactivelock.spring.client;

import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.spring.internal.PropertySetter;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Properties of locks in PostgreSQL. {@code PostgresLockBackend} validates their ranges.
 *
 * @param initializeSchema When to create the lock tables and functions. Defaults to 'reactive-lock.initialize-schema'.
 * @param claimTime Time that a waiter has to claim a lock after a hand-off, from 10 ms to 1 minute.
 * @param replyTimeout Maximum time that a call waits for a connection, and again for its reply. Keep it below a third
 *     of the lease time.
 */
@ConfigurationProperties("reactive-lock.postgresql")
record PostgresLockProperties(
        @Nullable InitializeSchema initializeSchema,
        @DefaultValue("1s") Duration claimTime,
        @DefaultValue("5s") Duration replyTimeout) {
    PostgresLockBackend configured(PostgresLockBackend backend) {
        return new PropertySetter<>("reactive-lock.postgresql.", backend)
                .set("claim-time", claimTime, PostgresLockBackend::claimTime)
                .set("reply-timeout", replyTimeout, PostgresLockBackend::replyTimeout)
                .result();
    }
}
