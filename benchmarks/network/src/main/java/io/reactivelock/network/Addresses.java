package io.reactivelock.network;

import java.time.Duration;
import java.util.List;

/** All that an application is told: where its servers are, and its lease time. Everything else has its default. */
record Addresses(String sentinels, String etcd, Duration lease) {

    private static final String DATABASE = Network.DATABASE + ":" + Postgres.PORT + "/postgres";

    static final String JDBC = "jdbc:postgresql://" + DATABASE + "?user=" + Postgres.USER;
    static final String R2DBC = "r2dbc:pool:postgresql://" + Postgres.USER + "@" + DATABASE;
    static final String VERTX = "postgresql://" + Postgres.USER + "@" + DATABASE;

    static Addresses parse(List<String> words) {
        return new Addresses(words.get(0), words.get(1), Duration.parse(words.get(2)));
    }

    List<String> words() {
        return List.of(sentinels, etcd, lease.toString());
    }
}
