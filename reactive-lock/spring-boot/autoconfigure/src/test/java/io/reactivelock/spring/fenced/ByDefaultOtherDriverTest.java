package io.reactivelock.spring.fenced;

import org.junit.jupiter.api.Tag;

@Tag("nightly")
class ByDefaultOtherDriverTest extends ByDefaultOnMySqlTest {
    @Override
    String newDatabase() {
        return MYSQL.server().newDatabase().r2dbcMysqlUrl();
    }
}
