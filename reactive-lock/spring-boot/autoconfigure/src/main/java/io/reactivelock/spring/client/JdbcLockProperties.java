package io.reactivelock.spring.client;

import io.reactivelock.jdbc.JdbcLockBackend;
import io.reactivelock.spring.internal.PropertySetter;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Properties of locks on the {@code DataSource}. {@code JdbcLockBackend} validates their ranges.
 *
 * @param initializeSchema When to create the lock tables and routines. Defaults to 'reactive-lock.initialize-schema'.
 * @param claimTime Time that a waiter has to claim a lock after a hand-off, from 10 ms to 1 minute.
 * @param replyTimeout Maximum time that a call waits for a connection, and again for its reply. Keep it below a third
 *     of the lease time.
 * @param polling Whether a MySQL or MariaDB client polls for hand-offs, instead of sleeping in the server.
 * @param sessions Number of connections for acquires and releases, from 1 to 64. With HikariCP, they are opened outside
 *     the pool, and the default is 4. With any other pool, they are borrowed permanently, so enlarge the pool by this
 *     number; the default is 1.
 */
@ConfigurationProperties("reactive-lock.jdbc")
record JdbcLockProperties(
        @Nullable InitializeSchema initializeSchema,
        @DefaultValue("1s") Duration claimTime,
        @DefaultValue("5s") Duration replyTimeout,
        @DefaultValue("false") boolean polling,
        @Nullable Integer sessions) {
    JdbcLockBackend configured(JdbcLockBackend backend) {
        return new PropertySetter<>("reactive-lock.jdbc.", backend)
                .set("claim-time", claimTime, JdbcLockBackend::claimTime)
                .set("reply-timeout", replyTimeout, JdbcLockBackend::replyTimeout)
                .set("polling", polling, JdbcLockBackend::polling)
                .set("sessions", sessions, JdbcLockBackend::sessions)
                .result();
    }
}
