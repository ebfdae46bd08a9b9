package io.reactivelock.generated.programs;

import java.util.concurrent.Executor;
import reactor.core.publisher.Mono;

/** The connection that an entry point gives to its work. Each request is built at once, and sent when subscribed. */
interface Statements {
    Mono<Void> text(String sql);

    Mono<Void> write(Form form, Ledger.Write write);

    /** Runs the first half of a write, and emits its second half. */
    Mono<Mono<Void>> split(Form form, Ledger.Write write);

    Mono<Void> call(ConnectionCall call);

    /** Returns the threads on which a remote service replies to this work. */
    default Executor replies() {
        return Scene.THREADS;
    }
}
