package io.reactivelock.hazelcast;

import static org.assertj.core.api.Assertions.assertThat;

import com.hazelcast.client.HazelcastClientOfflineException;
import com.hazelcast.cp.exception.CannotReplicateException;
import io.reactivelock.LockBackendException.Kind;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class HazelcastErrorsTest {
    @Test
    @DisplayName("A12: a full leader and an offline client can end an invocation that was sent before")
    void reportsTheEndOfARepeatedInvocationAsUnknown() {
        assertThat(List.of(new CannotReplicateException(null), new HazelcastClientOfflineException()))
                .extracting(error -> HazelcastErrors.of("job", error).kind())
                .containsOnly(Kind.UNKNOWN);
    }
}
