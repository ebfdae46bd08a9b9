package io.reactivelock.generated.connections;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.Lease;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.fencing.r2dbc.internal.CheckedConnections;
import io.reactivelock.generated.Patience;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Mono;

/** A factory with its guard, wrapped as the starter wraps each {@code ConnectionFactory} bean. */
final class FencedFactory {
    private final CheckedConnections checked;
    private final R2dbcFencingGuard guard;

    FencedFactory(ConnectionFactory bare, FencingGuardOptions options) {
        this.checked = new CheckedConnections(bare, context -> null);
        this.guard = R2dbcFencingGuard.create(bare, options);
    }

    void advance(Lease lease) {
        Patience.await("an advance", guard.advance(lease.name(), lease.token()));
    }

    Mono<Connection> create(Lease lease, Publisher<? extends Connection> borrowed) {
        return checked.create(borrowed).contextWrite(lease::putInto);
    }
}
