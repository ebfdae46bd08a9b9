package io.reactivelock.recipes;

import io.reactivelock.spi.DelegatingLockBackend;
import io.reactivelock.spi.LeaseTimes;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockNotes;
import java.time.Duration;
import java.util.Optional;

/** A backend with a maximum lease time of one minute, and without notes or permits. */
final class ShortLeases extends DelegatingLockBackend {
    ShortLeases(LockBackend backend) {
        super(backend);
    }

    @Override
    public LeaseTimes leaseTimes() {
        return new LeaseTimes(Duration.ofMillis(1), Duration.ofMinutes(1), Duration.ofMillis(1));
    }

    @Override
    public Optional<LockNotes> notes() {
        return Optional.empty();
    }

    @Override
    public Optional<LockBackend> permits() {
        return Optional.empty();
    }
}
