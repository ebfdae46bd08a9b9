package io.reactivelock.command.store;

import io.netty.handler.ssl.SslContextBuilder;
import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.postgresql.client.DefaultHostnameVerifier;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryOptions;
import io.r2dbc.spi.Option;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.mysql.MySqlFencingGuard;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.mysql.MySqlLockBackend;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.spi.LockBackend;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.HostnameVerifier;
import org.mariadb.r2dbc.MariadbConnectionConfiguration;
import org.mariadb.r2dbc.MariadbConnectionFactory;
import org.mariadb.r2dbc.util.HostAddress;
import reactor.core.publisher.Mono;

/** Translates an address for the R2DBC drivers of PostgreSQL, MySQL and MariaDB. */
public final class SqlDriver {
    /** One of libpq's options: {@code -c name=value} or {@code --name=value}. */
    private static final Pattern SETTING = Pattern.compile("\\G(?:-c *|--)([\\w.-]+)=([^ \\\\]*)(?: +|$)");

    private SqlDriver() {}

    static OpenStore<LockBackend> backend(Address address) {
        ConnectionPool pool = pool(address);
        Mono<Void> closePool = Mono.defer(pool::disposeLater);
        if (address.kind() == StoreKind.POSTGRESQL) {
            PostgresLockBackend backend = PostgresLockBackend.create(pool);
            return OpenStore.of(backend, Mono.defer(backend::createSchema), closePool);
        }
        MySqlLockBackend backend = MySqlLockBackend.create(pool);
        return OpenStore.of(backend, Mono.defer(backend::createSchema), closePool);
    }

    static OpenStore<FencingGuard> guard(Address address) {
        ConnectionPool pool = pool(address);
        R2dbcFencingGuard guard = address.kind() == StoreKind.POSTGRESQL
                ? R2dbcFencingGuard.create(pool, OpenStore.GUARD_OPTIONS)
                : MySqlFencingGuard.create(pool, OpenStore.GUARD_OPTIONS);
        return new OpenStore<>(guard, Mono.defer(guard::createSchema), Mono.defer(pool::disposeLater));
    }

    private static ConnectionPool pool(Address address) {
        return new ConnectionPool(ConnectionPoolConfiguration.builder(connections(address))
                .initialSize(0)
                .maxSize(4)
                .maxIdleTime(Duration.ofMinutes(1))
                .maxCreateConnectionTime(FirstReplyWait.FOR_STORE.time())
                .build());
    }

    static ConnectionFactory connections(Address address) {
        ConnectionFactoryOptions options = options(address);
        if (address.kind() != StoreKind.MARIADB || address.parameters().containsKey("socket")) {
            return ConnectionFactories.get(options);
        }
        // The driver's own parser would split an IPv6 address at its first colon.
        return MariadbConnectionFactory.from(MariadbConnectionConfiguration.fromOptions(options)
                .hostAddresses(address.hosts().stream()
                        .map(host -> new HostAddress(host.name(), host.port()))
                        .toList())
                .build());
    }

    public static ConnectionFactoryOptions options(Address address) {
        String example = ", as in " + address.scheme() + "://USER@HOST/DATABASE";
        if (address.database().isEmpty() && address.kind() != StoreKind.POSTGRESQL) {
            throw new IllegalArgumentException("the URL must name its database" + example);
        }
        if (address.user().isEmpty()) {
            throw new IllegalArgumentException("the URL must name its user" + example);
        }
        Map<String, Object> options = new HashMap<>(address.parameters());
        options.put("user", address.user());
        options.put("password", address.password());
        options.put("database", address.database());
        options.values().removeIf(""::equals);
        options.put("host", address.hosts().get(0).name());
        options.put("port", address.hosts().get(0).port());
        options.computeIfPresent("connectTimeout", (name, text) -> connectTimeout(text.toString(), address.kind()));
        options.put("sslMode", address.tls().mode().toString());
        if (address.tls().isOn()) {
            Certificates certificates = Certificates.of(address.tls());
            // The drivers check the host themselves. That of MySQL tells its TLS engine no host, so Netty cannot.
            UnaryOperator<SslContextBuilder> customizer =
                    builder -> certificates.configure(builder).endpointIdentificationAlgorithm(null);
            options.put("sslContextBuilderCustomizer", customizer);
        }
        switch (address.kind()) {
            case POSTGRESQL -> forPostgres(address, options);
            case MYSQL -> forMySql(address, options);
            default -> forMariaDb(address, options);
        }
        ConnectionFactoryOptions.Builder builder = ConnectionFactoryOptions.builder();
        options.forEach((name, value) -> builder.option(Option.valueOf(name), value));
        return builder.build();
    }

    private static void forPostgres(Address address, Map<String, Object> options) {
        options.put("driver", "postgresql");
        options.computeIfPresent("options", (name, text) -> settings(text.toString()));
        Object target = options.remove("targetSessionAttrs");
        if (target != null && !List.of("any", "primary", "read-write").contains(target.toString())) {
            throw new IllegalArgumentException("locks need the primary, so target_session_attrs must be read-write");
        }
        if (address.hosts().size() > 1) {
            if (address.hosts().stream().anyMatch(Address.Host::isIpv6)) {
                throw new IllegalArgumentException("the driver takes no IPv6 address among several hosts; use names");
            }
            options.put("protocol", "failover");
            options.put("host", address.hostList());
            options.remove("port");
            options.putIfAbsent("targetServerType", "primary");
        }
    }

    /** Returns libpq's options as a map. Text without a leading hyphen is in the driver's own form. */
    private static Object settings(String text) {
        if (!text.startsWith("-")) {
            return text;
        }
        Map<String, String> settings = new LinkedHashMap<>();
        int end = 0;
        for (Matcher setting = SETTING.matcher(text); setting.find(); end = setting.end()) {
            settings.put(setting.group(1).replace('-', '_'), setting.group(2));
        }
        if (end < text.length()) {
            throw new IllegalArgumentException("the parameter options must be a list of -c NAME=VALUE");
        }
        return settings;
    }

    private static void forMySql(Address address, Map<String, Object> options) {
        String host = address.host().name();
        options.put("driver", "mysql");
        options.put(
                "sslMode",
                switch (address.tls().mode()) {
                    case DISABLE -> "DISABLED";
                    case ALLOW, PREFER -> "PREFERRED";
                    case REQUIRE -> "REQUIRED";
                    case VERIFY_CA -> "VERIFY_CA";
                    case VERIFY_FULL -> "VERIFY_IDENTITY";
                    case TUNNEL -> "TUNNEL";
                });
        // The driver would verify the name that a reverse look-up returns.
        HostnameVerifier verifier = (found, session) -> DefaultHostnameVerifier.INSTANCE.verify(host, session);
        options.putIfAbsent("sslHostnameVerifier", verifier);
    }

    private static void forMariaDb(Address address, Map<String, Object> options) {
        options.put("driver", "mariadb");
        options.put("fallbackToSystemTrustStore", true);
        if (address.tls().mode() == Tls.Mode.REQUIRE) {
            options.put("sslMode", "trust");
        }
        if ("false".equalsIgnoreCase(address.parameters().get("fallbackToSystemTrustStore"))
                && address.tls().checksCertificate()
                && address.tls().ca() == null) {
            throw new IllegalArgumentException("fallbackToSystemTrustStore=false needs sslrootcert");
        }
    }

    /** A plain number is seconds for libpq and PostgreSQL's JDBC driver, and milliseconds for the other JDBC drivers. */
    private static Duration connectTimeout(String text, StoreKind kind) {
        if (text.matches("[0-9]{1,6}")) {
            return Duration.ofMillis(Long.parseLong(text) * (kind == StoreKind.POSTGRESQL ? 1000 : 1));
        }
        try {
            return Duration.parse(text);
        } catch (DateTimeParseException e) {
            throw new IllegalArgumentException("connectTimeout must be a number, or a time such as PT10S", e);
        }
    }
}
