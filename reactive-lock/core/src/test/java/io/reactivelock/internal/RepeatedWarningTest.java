package io.reactivelock.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.shared.internal.RepeatedWarning;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.util.Logger;
import reactor.util.Loggers;

class RepeatedWarningTest {
    private final AtomicLong now = new AtomicLong(Long.MAX_VALUE - 5);
    private final List<String> logged = new ArrayList<>();
    private final Logger log = (Logger) Proxy.newProxyInstance(
            Logger.class.getClassLoader(), new Class<?>[] {Logger.class}, (proxy, method, arguments) -> {
                logged.add(method.getName() + Arrays.deepToString(arguments));
                return method.invoke(Loggers.getLogger(RepeatedWarningTest.class), arguments);
            });

    @Test
    @DisplayName("an outage is logged once with its stack trace, and then counted")
    void logsTheFirstFailureAndCountsTheRest() {
        RepeatedWarning warning = new RepeatedWarning(log, "It is gone", now::get);
        IllegalStateException reason = new IllegalStateException("connection refused");
        IntStream.range(0, 350).forEach(i -> warning.log(reason));
        assertThat(logged).hasSize(1).first().asString().isEqualTo("warn[It is gone, " + reason + "]");

        now.addAndGet(Duration.ofMinutes(1).toNanos());
        IntStream.range(0, 350).forEach(i -> warning.log(reason));
        assertThat(logged).hasSize(2).last().asString().contains("349").contains("connection refused");
    }

    @Test
    @DisplayName("G9: a store's later failures are logged without their stack trace")
    void omitsTheStackTraceOfARepeatedStoreFailure() {
        RepeatedWarning warning = new RepeatedWarning(log, "Job failed", now::get);
        Throwable outage = new LockBackendException("a", Kind.TRANSIENT, "refused", null);
        for (int i = 0; i < 4; i++) {
            warning.log(outage);
            now.addAndGet(Duration.ofSeconds(20).toNanos());
        }

        assertThat(logged)
                .containsExactly(
                        "warn[Job failed, " + outage + "]",
                        "warn[{}: {}, [Job failed (2 more since the last warning), lock 'a': refused]]");
    }

    @Test
    @DisplayName("G9: a failure after a success is logged at once")
    void startsAgainAfterAReset() {
        RepeatedWarning warning = new RepeatedWarning(log, "Job failed", now::get);
        warning.log(new IllegalStateException("first"));
        warning.log(new IllegalStateException("second"));
        warning.reset();
        warning.log(new IllegalStateException("bug"));

        assertThat(logged).hasSize(2).endsWith("warn[Job failed, java.lang.IllegalStateException: bug]");
    }
}
