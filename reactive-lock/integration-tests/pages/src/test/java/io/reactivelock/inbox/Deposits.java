package io.reactivelock.inbox;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.Result;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.fencing.r2dbc.tools.Once;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

final class Deposits {
    static Inbox inbox(ConnectionFactory pool) {
        R2dbcFencingGuard.create(pool).createSchema().block();
        return new Inbox(Once.create(pool, "deposits"), Deposits::book);
    }

    static Mono<Void> book(Connection tx, byte[] body) {
        String cents = body == null ? "" : new String(body, UTF_8);
        if (!cents.matches("[0-9]{1,9}")) {
            return Mono.error(new Inbox.Poison("the body must have 1 to 9 digits"));
        }
        var insert = tx.createStatement("INSERT INTO deposit (cents) VALUES ($1)");
        return Flux.from(insert.bind(0, Long.parseLong(cents)).execute())
                .flatMap(Result::getRowsUpdated)
                .then();
    }
}
