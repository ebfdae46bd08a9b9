package io.reactivelock.spring.mysql;

import io.reactivelock.testservers.MySqlDatabase;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;

@DisplayName("An application on the driver r2dbc-mysql")
@Tag("nightly")
class MySqlOtherDriverTest extends MySqlShopTest {
    @Override
    String url(MySqlDatabase database) {
        return database.r2dbcMysqlUrl();
    }
}
