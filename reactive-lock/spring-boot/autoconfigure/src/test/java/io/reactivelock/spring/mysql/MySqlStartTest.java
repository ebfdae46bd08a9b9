package io.reactivelock.spring.mysql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

@DisplayName("A failed start on MySQL or MariaDB")
@Tag("nightly")
@ExtendWith(OutputCaptureExtension.class)
class MySqlStartTest {
    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    @ParameterizedTest
    @CsvSource({
        "fencing, the locks, io/reactivelock/mysql/reactive_lock.sql of reactive-lock-mysql",
        "mysql, the fencing guard, io/reactivelock/fencing/mysql/fencing_guard.sql of fencing-guard-mysql-sql"
    })
    @DisplayName("names the missing schema and its script")
    void namesTheMissingSchemaAndItsScript(String created, String missing, String script, CapturedOutput output) {
        String url = MYSQL.server().newDatabase().r2dbcMariadbUrl();

        assertThatThrownBy(() -> MySqlShop.start(url, "reactive-lock." + created + ".initialize-schema=always"));

        assertThat(output).contains("The schema of " + missing + " is missing", script);
    }

    @ParameterizedTest
    @CsvSource({"reactive-lock.mysql.initialize-schema", "reactive-lock.fencing.initialize-schema"})
    @DisplayName("names the property if the user may not create a schema")
    void namesThePropertyIfTheUserLacksRights(String property, CapturedOutput output) {
        MySqlDatabase user = MYSQL.server().newUser(MYSQL.server().newDatabase(), "SELECT, EXECUTE");

        assertThatThrownBy(() -> MySqlShop.start(user.r2dbcMariadbUrl(), property + "=always"));

        assertThat(output).contains("lacks a permission", "Set " + property + "=never", "-mysql");
    }
}
