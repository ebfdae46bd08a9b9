package io.reactivelock.command;

import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.MySqlServer;
import java.io.IOException;
import java.util.Locale;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** The modes of TLS on MySQL or MariaDB, each with its own driver. */
abstract class MySqlTlsContract extends TlsContract {
    private final MySqlFlavour flavour;
    private MySqlDatabase database;

    MySqlTlsContract(MySqlFlavour flavour) {
        this.flavour = flavour;
    }

    @Override
    AutoCloseable start() {
        flavour.missingExecutable().ifPresent(Assumptions::abort);
        MySqlServer server = MySqlServer.start(
                flavour,
                "--ssl-ca=" + files.file("ca.crt"),
                "--ssl-cert=" + files.file("server.crt"),
                "--ssl-key=" + files.file("server.key"));
        database = server.newDatabase();
        server.root()
                .execute(
                        "CREATE USER shop@'127.0.0.1' IDENTIFIED BY 'Zx+9^{kQ=' REQUIRE X509",
                        "CREATE USER plain@'127.0.0.1'",
                        "GRANT ALL ON *.* TO shop@'127.0.0.1', plain@'127.0.0.1'");
        runsFenced(url(RIGHT_HOST) + trusting("ca") + client());
        return server;
    }

    @Override
    String url(String host) {
        return flavour.name().toLowerCase(Locale.ROOT) + "://shop:Zx+9^{kQ=@" + host + ":" + database.port() + "/"
                + database.name() + "?";
    }

    @Test
    @DisplayName("tunnel encrypts from the first byte, and checks a given authority")
    void tunnelModeEncryptsFromTheFirstByte() throws IOException {
        checksTunnel(flavour.name().toLowerCase(Locale.ROOT), "plain", database.port(), database.name());
    }

    @Test
    @DisplayName("takes the spellings of the mysql client")
    void acceptsTheSpellingsOfTheMysqlClient() {
        connects(url(WRONG_HOST) + "ssl-mode=REQUIRED&ssl-cert=" + files.file("client.crt") + "&ssl-key="
                + files.file("client.key"));
        refuses(url(RIGHT_HOST) + "ssl-mode=DISABLED", "");
    }
}
