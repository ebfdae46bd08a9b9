package io.reactivelock.spring.example;

import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.testservers.PostgresServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.springframework.core.io.ClassPathResource;
import org.springframework.r2dbc.core.DatabaseClient;

/** Prepares an empty PostgreSQL server as the database owner does before a deployment. */
final class ProductionDatabase {
    static final String PASSWORD = "test-password";

    private ProductionDatabase() {}

    static void install(PostgresServer server) throws IOException {
        ConnectionFactory connections = ConnectionFactories.get(server.r2dbcUrl());
        DatabaseClient owner = DatabaseClient.create(connections);
        owner.sql("CREATE USER shop PASSWORD '" + PASSWORD + "'").then().block();
        owner.sql(script("schema.sql")).then().block();
        R2dbcFencingGuard.create(connections).createSchema().block();
        owner.sql(script("production.sql")).then().block();
    }

    private static String script(String name) throws IOException {
        return new ClassPathResource(name).getContentAsString(StandardCharsets.UTF_8);
    }
}
