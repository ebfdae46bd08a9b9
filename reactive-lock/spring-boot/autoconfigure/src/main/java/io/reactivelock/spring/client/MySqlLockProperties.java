package io.reactivelock.spring.client;

import io.reactivelock.mysql.MySqlLockBackend;
import io.reactivelock.spring.internal.PropertySetter;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Properties of locks in MySQL or MariaDB. {@code MySqlLockBackend} validates their ranges.
 *
 * @param initializeSchema When to create the lock tables and procedures. Defaults to 'reactive-lock.initialize-schema'.
 * @param claimTime Time that a waiter has to claim a lock after a hand-off, from 10 ms to 1 minute.
 * @param replyTimeout Maximum time that a call waits for a connection, and again for its reply. Keep it below a third
 *     of the lease time.
 * @param polling Whether to poll for hand-offs, instead of sleeping in the server until a release ends that statement.
 */
@ConfigurationProperties("reactive-lock.mysql")
record MySqlLockProperties(
        @Nullable InitializeSchema initializeSchema,
        @DefaultValue("1s") Duration claimTime,
        @DefaultValue("5s") Duration replyTimeout,
        @DefaultValue("false") boolean polling) {
    MySqlLockBackend configured(MySqlLockBackend backend) {
        return new PropertySetter<>("reactive-lock.mysql.", backend)
                .set("claim-time", claimTime, MySqlLockBackend::claimTime)
                .set("reply-timeout", replyTimeout, MySqlLockBackend::replyTimeout)
                .set("polling", polling, MySqlLockBackend::polling)
                .result();
    }
}
