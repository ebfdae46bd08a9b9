package io.reactivelock.generated.programs;

import io.reactivelock.LockClient;
import io.reactivelock.generated.Database;
import io.reactivelock.generated.Pair;
import io.reactivelock.generated.Seeds;
import io.reactivelock.generated.Server;
import java.util.stream.Stream;

/** Generated work on one database over JDBC, on both kinds of thread. */
abstract class JdbcPrograms extends GeneratedProgramsTest.OnServer {
    private final Server server;

    JdbcPrograms(Server server) {
        super(server);
        this.server = server;
    }

    @Override
    Stream<Pair> pairs() {
        return Pair.JDBC.stream().filter(pair -> pair.server() == server);
    }

    @Override
    Seeds seeds() {
        Seeds asked = Seeds.fromProperties("reactivelock.programs", 80);
        return new Seeds(asked.first(), asked.count() * Pair.ALL.size(), asked.limit());
    }

    @Override
    Target target(Database database, LockClient locks, int slot) {
        return new JdbcTarget(database, locks);
    }
}
