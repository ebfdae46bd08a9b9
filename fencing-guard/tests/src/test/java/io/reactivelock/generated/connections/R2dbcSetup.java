package io.reactivelock.generated.connections;

import io.reactivelock.generated.Pair;
import java.util.List;

/** The options in the URL of a driver below r2dbc-pool. */
record R2dbcSetup(String options) implements Setup<R2dbcSide> {
    static List<Setup<R2dbcSide>> of(Pair pair) {
        return options(pair).stream().<Setup<R2dbcSide>>map(R2dbcSetup::new).toList();
    }

    /** On MySQL, a cached statement would keep the schema of an earlier sequence. */
    static List<String> options(Pair pair) {
        return switch (pair.driver()) {
            case "r2dbc-postgresql" -> List.of("", "fetchSize=1", "forceBinary=true");
            case "r2dbc-mariadb" -> List.of("allowMultiQueries=true", "", "useServerPrepStmts=true&prepareCacheSize=0");
            default -> List.of("", "useServerPrepareStatement=true&prepareCacheSize=0");
        };
    }

    @Override
    public Client<R2dbcSide> open(Tables tables, Wrapping wrapping) {
        return new R2dbcClient(tables, wrapping, options);
    }

    @Override
    public String toString() {
        return ("r2dbc-pool " + options).strip();
    }
}
