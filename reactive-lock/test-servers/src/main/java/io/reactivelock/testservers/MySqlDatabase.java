package io.reactivelock.testservers;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import org.mariadb.jdbc.Driver;

/**
 * A database of a {@link MySqlServer}, and the user who connects to it. Every URL works with both flavours, and turns
 * TLS off. Immutable.
 *
 * @param host the host name or address
 * @param port the port
 * @param name the name of the database
 * @param username the user name
 * @param password the user's password, or an empty string if the user needs none
 */
public record MySqlDatabase(String host, int port, String name, String username, String password) {
    /**
     * Returns the same database and user behind a proxy.
     *
     * @param proxy a proxy to this server
     * @return the database with the proxy's address
     */
    public MySqlDatabase through(TcpProxy proxy) {
        return at(proxy.host(), proxy.port());
    }

    /**
     * Returns the same database and user at another address, such as another node of a cluster.
     *
     * @param otherHost the host name or address
     * @param otherPort the port
     * @return the database at that address
     */
    public MySqlDatabase at(String otherHost, int otherPort) {
        return new MySqlDatabase(otherHost, otherPort, name, username, password);
    }

    /** {@return the URL for the driver r2dbc-mariadb} Append further options with {@code &}. */
    public String r2dbcMariadbUrl() {
        return "r2dbc:mariadb://" + location() + "?allowPublicKeyRetrieval=true";
    }

    /**
     * {@return the URL for the driver r2dbc-mysql} Append further options with {@code &}. Without TLS, this driver can
     * log in to MySQL only while the server has the password in its cache: call {@link #execute} after a restart.
     */
    public String r2dbcMysqlUrl() {
        return "r2dbc:mysql://" + location() + "?sslMode=DISABLED";
    }

    /** {@return the URL for MariaDB's JDBC driver, with user and password} Append further options with {@code &}. */
    public String jdbcUrl() {
        return jdbcAddress() + "&user=" + username + "&password=" + password;
    }

    /** {@return the URI for the Vert.x MySQL client} */
    public String vertxUri() {
        return "mysql://" + location();
    }

    /**
     * Opens a JDBC connection.
     *
     * @return the connection, which the caller closes
     * @throws SQLException if the server does not answer, or refuses the user
     */
    public Connection connect() throws SQLException {
        Properties login = new Properties();
        login.setProperty("user", username);
        login.setProperty("password", password);
        return new Driver().connect(jdbcAddress(), login);
    }

    /**
     * Runs statements one after another on a new connection, and waits for them.
     *
     * @param statements the SQL of one statement each
     * @return the first column of each row that the statements return, as text; {@code "null"} for NULL
     * @throws IllegalStateException if a statement fails; the cause is the {@link SQLException}
     */
    public List<String> execute(String... statements) {
        try {
            return run(statements);
        } catch (SQLException e) {
            throw new IllegalStateException("a statement failed at " + host + ":" + port + ": " + e.getMessage(), e);
        }
    }

    List<String> run(String... statements) throws SQLException {
        List<String> values = new ArrayList<>();
        try (Connection connection = connect();
                Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                if (statement.execute(sql)) {
                    try (ResultSet rows = statement.getResultSet()) {
                        while (rows.next()) {
                            values.add(String.valueOf(rows.getString(1)));
                        }
                    }
                }
            }
        }
        return values;
    }

    private String jdbcAddress() {
        return "jdbc:mariadb://" + host + ":" + port + "/" + name + "?allowPublicKeyRetrieval=true&sslMode=DISABLED";
    }

    private String location() {
        return encode(username) + (password.isEmpty() ? "" : ":" + encode(password)) + "@" + host + ":" + port + "/"
                + name;
    }

    private static String encode(String text) {
        return URLEncoder.encode(text, UTF_8).replace("+", "%20");
    }
}
