package io.reactivelock.pgguard;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.ChangesJvm;
import io.reactivelock.LogCapture;
import io.reactivelock.fencing.internal.session.SqlSession;
import io.reactivelock.pgguard.internal.ClientInternals;
import io.reactivelock.pgguard.internal.ClientPool;
import io.vertx.core.Future;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.SqlConnection;
import java.lang.reflect.Proxy;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** An application's wrappers around a pool and its connections. The contracts test the bare client, on real servers. */
@ChangesJvm("the loggers")
class HiddenClientTest {
    @RegisterExtension
    private final LogCapture log = new LogCapture();

    /** Each test has its own class of a wrapper, because a warning appears once for each class. */
    private final ClassLoader loader = new ClassLoader(getClass().getClassLoader()) {};

    private final Pool pool = wrapper(Pool.class, Future.succeededFuture(wrapper(SqlConnection.class, null)));

    @Test
    void warnsOnceOfAHiddenSocketAndAHiddenCancelRequest() { // A14, G12
        for (int i = 0; i < 2; i++) {
            SqlSession<?> session =
                    Objects.requireNonNull(new ClientPool(pool, false).borrow().block(PATIENCE));
            session.interrupt().block(PATIENCE);
            session.cut();
        }

        assertThat(log.getErrContent())
                .containsOnlyOnce("hides its socket")
                .containsOnlyOnce("hides its cancel request");
    }

    @Test
    void warnsOnceOfAHiddenSize() {
        assertThat(ClientInternals.maxSize(pool)).isZero();
        assertThat(ClientInternals.maxSize(pool)).isZero();

        assertThat(log.getErrContent()).containsOnlyOnce("hides its size");
    }

    private <T> T wrapper(Class<T> type, @Nullable Object answer) {
        return type.cast(Proxy.newProxyInstance(loader, new Class<?>[] {type}, (self, method, values) -> answer));
    }
}
