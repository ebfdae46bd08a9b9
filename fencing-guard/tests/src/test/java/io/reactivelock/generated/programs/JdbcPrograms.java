package io.reactivelock.generated.programs;

import io.reactivelock.LockClient;
import io.reactivelock.generated.Database;
import io.reactivelock.generated.Pair;
import io.reactivelock.generated.Server;
import java.util.stream.Stream;

/** Generated work on one database over JDBC, on both kinds of thread. */
abstract class JdbcPrograms extends FencedPoolPrograms {
    private final Server server;

    JdbcPrograms(Server server) {
        super(server, 80);
        this.server = server;
    }

    @Override
    Stream<Pair> pairs() {
        return Pair.JDBC.stream().filter(pair -> pair.server() == server);
    }

    @Override
    Target target(Database database, LockClient locks, int slot) {
        return new JdbcTarget(database, locks);
    }
}
