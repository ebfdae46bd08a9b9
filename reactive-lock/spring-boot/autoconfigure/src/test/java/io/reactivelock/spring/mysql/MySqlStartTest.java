package io.reactivelock.spring.mysql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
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
        "mysql, the locks, io/reactivelock/mysql/reactive_lock.sql of reactive-lock-mysql",
        "fencing, the fencing guard, io/reactivelock/fencing/mysql/fencing_guard.sql of fencing-guard-mysql-sql"
    })
    @DisplayName("names the missing schema and its script")
    void namesTheMissingSchemaAndItsScript(String manual, String missing, String script, CapturedOutput output) {
        String url = MYSQL.server().newDatabase().r2dbcMariadbUrl();

        assertThatThrownBy(() -> MySqlShop.start(url, "reactive-lock." + manual + ".initialize-schema=never"));

        assertThat(output).contains("The schema of " + missing + " is missing", script);
    }

    @Test
    @DisplayName("names the script if the user may not create a schema")
    void namesTheScriptIfTheUserLacksPrivileges(CapturedOutput output) {
        MySqlDatabase user = MYSQL.server().newUser(MYSQL.server().newDatabase(), "SELECT, EXECUTE");

        assertThatThrownBy(() -> MySqlShop.start(user.r2dbcMariadbUrl()));

        assertThat(output).contains("database user may not create it", "-mysql");
    }

    @Test
    @DisplayName("names a table with outdated triggers, unless the application enforces it again")
    void failsForOutdatedTriggersUnlessTheyAreReplaced(CapturedOutput output) {
        MySqlDatabase root = MYSQL.server().rootIn(MYSQL.server().newDatabase());
        root.execute(
                "CREATE TABLE item (sku varchar(40) PRIMARY KEY, units int NOT NULL)",
                "CREATE TRIGGER fencing_guard_enforce_old AFTER INSERT ON item FOR EACH ROW SET @old = 1");

        assertThatThrownBy(() -> MySqlShop.start(root.r2dbcMariadbUrl()).close())
                .hasMessageContaining("[item] have outdated triggers");
        assertThat(output).contains("List the table in reactive-lock.fencing.enforce");

        MySqlShop.start(root.r2dbcMariadbUrl(), "reactive-lock.fencing.enforce.item=CONCAT('item:', sku)")
                .close();
        MySqlShop.start(root.r2dbcMariadbUrl()).close();
    }
}
