package io.reactivelock.fencing.internal.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.reactivelock.ChangesJvm;
import io.reactivelock.LogCapture;
import io.reactivelock.fencing.FencingGuardException;
import java.lang.reflect.Proxy;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@ChangesJvm("the loggers")
class RequestBarrierTest {
    @RegisterExtension
    private final LogCapture log = new LogCapture();

    @Test
    void logsALateStatementWithItsResource() { // E22
        SqlSession<?> unused = (SqlSession<?>) Proxy.newProxyInstance(
                RequestBarrier.class.getClassLoader(),
                new Class<?>[] {SqlSession.class},
                (self, method, values) -> null);
        RequestBarrier barrier =
                new RequestBarrier("write to resource 'order:7'", unused, PendingCalls.unmonitored(), false);
        barrier.close().block();

        assertThatExceptionOfType(FencingGuardException.class).isThrownBy(() -> barrier.admit(null));

        assertThat(log.getErrContent()).contains("WARN", "order:7", "the work has ended");
    }
}
