package io.reactivelock.quarkus.internal;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SessionHooksTest {
    private static final String ORM = "io.quarkus.hibernate.orm.runtime.";

    @Test
    void trustsOnlyASessionThatUsesTheRegistry() {
        assertThat(SessionHooks.usesRegistry(ORM + "session.TransactionScopedSession"))
                .isTrue();
        assertThat(SessionHooks.usesRegistry(ORM + "RequestScopedSessionHolder"))
                .isFalse();
        assertThat(SessionHooks.usesRegistry(ORM + "session.Renamed")).isFalse();
    }
}
