package io.reactivelock.fencing.internal.call;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.internal.session.SqlSession;
import java.lang.reflect.Proxy;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;

class SchemaLocatorTest {
    private final SchemaLocator schemas = new SchemaLocator();

    private static SqlSession<?> session(@Nullable String address) {
        Object identity = new Object();
        return (SqlSession<?>) Proxy.newProxyInstance(
                SqlSession.class.getClassLoader(),
                new Class<?>[] {SqlSession.class},
                (_, method, _) -> method.getName().equals("address") ? address : identity);
    }

    @Test
    void aSecondGuardInOneDatabaseFailsEverySession() {
        SqlSession<?> first = session("");
        schemas.record(first, "public");
        schemas.record(session(""), "public");

        assertThatThrownBy(() -> schemas.record(session(""), "tenant"))
                .isInstanceOf(FencingGuardException.class)
                .hasMessageContainingAll("in public and tenant", "merge the guards");
        assertThat(schemas.of(first)).isNull();
        assertThatThrownBy(() -> schemas.record(first, "public")).hasMessageContaining("in public and tenant");
    }

    /** On MySQL, each tenant's database has a schema of its own name. */
    @ParameterizedTest
    @NullSource
    @ValueSource(strings = "jdbc:mysql://host/")
    void aRouterMayLeadToSeveralGuards(@Nullable String address) {
        schemas.record(session(address), "acme");
        schemas.record(session(address), "globex");

        assertThat(schemas.isAmbiguous()).isTrue();
        assertThat(schemas.ofPool()).isNull();
    }
}
