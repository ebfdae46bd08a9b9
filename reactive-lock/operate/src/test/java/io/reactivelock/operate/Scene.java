package io.reactivelock.operate;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.LockBackendContract;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import reactor.core.publisher.Flux;

/** A lock and its holder, which neither renews nor releases. */
record Scene(String name, FencingToken token) {
    static final Duration LEASE_TIME = Duration.ofMinutes(10);

    static Scene held(LockBackend backend) {
        return held(backend, LockBackendContract.newName());
    }

    static Scene held(LockBackend backend, String name) {
        Holder holder = LockBackendContract.newHolder();
        AttemptResult result = backend.tryAcquire(new AcquireCommand(name, holder, LEASE_TIME, 0, 1))
                .block(PATIENCE);
        assertThat(result).isInstanceOf(AttemptResult.Granted.class);
        return new Scene(name, new FencingToken(((AttemptResult.Granted) result).token(), holder, name));
    }

    static List<RevokeStep.Kind> kinds(Flux<RevokeStep> steps) {
        return Objects.requireNonNull(steps.map(RevokeStep::kind).collectList().block(PATIENCE));
    }

    Revocation revocation() {
        return Revocation.of(name, token.holder(), token.value(), "the job hangs");
    }
}
