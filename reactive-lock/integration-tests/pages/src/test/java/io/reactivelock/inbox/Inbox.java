package io.reactivelock.inbox;

import io.r2dbc.spi.Connection;
import io.reactivelock.fencing.r2dbc.tools.Once;
import java.time.Duration;
import java.util.function.BiFunction;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

final class Inbox {
    private final Once once;
    private final BiFunction<Connection, byte[], Mono<Void>> work;

    Inbox(Once once, BiFunction<Connection, byte[], Mono<Void>> work) {
        this.once = once;
        this.work = work;
    }

    /** Returns true after the commit, or false for a poison message. Throws if the message must come again. */
    boolean handle(String id, byte[] body) {
        try {
            attempt(id, body)
                    .timeout(Duration.ofSeconds(30))
                    .retryWhen(Retry.backoff(5, Duration.ofMillis(200)).filter(e -> !(e instanceof Poison)))
                    .block();
            return true;
        } catch (Poison e) {
            System.getLogger("inbox").log(System.Logger.Level.WARNING, "poison message: " + e.getMessage());
            return false;
        }
    }

    private Mono<Void> attempt(String id, byte[] body) {
        try {
            return once.run(id == null ? "" : id, tx -> work.apply(tx, body));
        } catch (IllegalArgumentException e) { // only the id is checked at this point
            throw new Poison("the id is missing or invalid: " + e.getMessage());
        }
    }

    /** A fault of the message itself, which no retry can cure. */
    static final class Poison extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Poison(String reason) {
            super(reason);
        }
    }
}
