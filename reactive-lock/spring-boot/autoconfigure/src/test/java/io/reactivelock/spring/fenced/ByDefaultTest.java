package io.reactivelock.spring.fenced;

import static io.reactivelock.Waiting.PATIENCE;

import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.testservers.PostgresServer;
import org.junit.jupiter.api.Tag;
import org.springframework.r2dbc.core.DatabaseClient;

@Tag("full")
class ByDefaultTest extends ByDefaultContract {
    @Override
    String newDatabase() {
        String url = PostgresServer.shared().r2dbcUrl();
        String schema = "plain_" + FencedShop.sku().replace("-", "");
        DatabaseClient.create(ConnectionFactories.get(url))
                .sql("CREATE SCHEMA " + schema)
                .then()
                .block(PATIENCE);
        return url + (url.contains("?") ? "&" : "?") + "schema=" + schema;
    }
}
