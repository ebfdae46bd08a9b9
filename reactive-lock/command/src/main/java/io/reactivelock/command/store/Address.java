package io.reactivelock.command.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.reactivelock.command.terminal.CommandFailure;
import io.reactivelock.shared.internal.TypedInput;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLDecoder;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The address of a store or guard, with all parts decoded. No driver sees the URL, because each reads it differently
 * and drops the parameters that it does not know. No message quotes a URL that could not be parsed, because any part
 * of it could be the password.
 *
 * @param user can be empty, as can the password and the database
 * @param database the path without its outer slashes
 * @param parameters the remaining parameters, by the names of {@link StoreKind#parameters()}
 * @param secrets the passwords, as written and decoded
 */
public record Address(
        StoreKind kind,
        String scheme,
        String user,
        String password,
        List<Host> hosts,
        String database,
        Tls tls,
        Map<String, String> parameters,
        List<String> secrets) {

    public static final int MAX_LENGTH = 8192;

    private static final Pattern URL = Pattern.compile("(?i)(?:jdbc:|(r2dbcs?):(?:pool:)?)?"
            + "(?<scheme>[a-z][a-z+-]{0,20}(?::failover)?)://(?:(?<login>[^@/?#\\s]*)@)?(?<hosts>[^@/?#\\s]+)"
            + "(?<path>/[^@?#\\s]*)?(?:\\?(?<query>[^@#\\s]*))?(?:#(?<fragment>[^@\\s]*))?");
    private static final Pattern HOST = Pattern.compile("(?:([\\w.-]+)|\\[([0-9a-fA-F:.]+)])(?::([0-9]{1,5}))?");
    private static final Pattern BAD_ESCAPE = Pattern.compile("%(?![0-9a-fA-F]{2})");
    private static final Pattern PARAMETER = Pattern.compile("([\\w.-]{1,60})=(.*)", Pattern.DOTALL);
    private static final Pattern SECRET_NAME = Pattern.compile("(?i).*(password|pwd|MechanismProperties)");
    private static final Map<String, String> ALIASES =
            Map.of("username", "user", "db", "database", "dbname", "database");

    /** @param name an IPv6 address has no brackets */
    record Host(String name, int port, boolean hasPort) {
        boolean isIpv6() {
            return name.contains(":");
        }

        @Override
        public String toString() {
            return (isIpv6() ? "[" + name + "]" : name) + (hasPort ? ":" + port : "");
        }
    }

    /** Parses a URL, or the content of the file that {@code @FILE} names. The source is an option or a variable. */
    public static Address parse(String text, String source) {
        String url = text.startsWith("@") ? read(text.substring(1), source) : text;
        if (url.length() > MAX_LENGTH) {
            throw CommandFailure.usage(source + " must have at most " + MAX_LENGTH + " characters");
        }
        // etcdctl repeats the scheme for each member.
        String members =
                url.toLowerCase(Locale.ROOT).startsWith("http") ? url.substring(0, url.indexOf("://") + 3) : "";
        Matcher parts = URL.matcher(members.isEmpty() ? url : url.replace("," + members, ","));
        if (!parts.matches() || BAD_ESCAPE.matcher(url).find()) {
            throw CommandFailure.usage(source + " must be a URL with a host, such as redis://HOST:6379, or @FILE;"
                    + " percent-encode @ / ? # % and spaces in a password or parameter");
        }
        try {
            return of(parts);
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(source + ": " + e.getMessage());
        }
    }

    private static Address of(Matcher parts) {
        String scheme = parts.group("scheme").toLowerCase(Locale.ROOT);
        StoreKind kind = StoreKind.of(scheme)
                .orElseThrow(() -> new IllegalArgumentException("the scheme must be redis://, redis-sentinel://,"
                        + " redis-cluster://, postgresql://, mysql://, mariadb://, etcd://, zookeeper://,"
                        + " kubernetes:// or mongodb://, but was " + scheme + "://"));
        List<Host> hosts = Arrays.stream(parts.group("hosts").split(",", -1))
                .map(host -> host(host, kind))
                .toList();

        Map<String, String> written = new LinkedHashMap<>();
        String login = part(parts, "login");
        // Redis takes a login without a colon for the password.
        int colon = login.contains(":") || kind.isRedis() ? login.indexOf(':') : login.length();
        written.put("user", login.substring(0, Math.max(0, colon)));
        written.put("password", login.substring(Math.min(login.length(), colon + 1)));
        written.put("database", part(parts, "path").replaceAll("^/|/$", ""));
        if (parts.group("fragment") != null && kind != StoreKind.SENTINEL) {
            throw new IllegalArgumentException("only a Sentinel's URL has a #; write %23 in a password or parameter");
        }
        written.put("sentinelMasterId", part(parts, "fragment"));
        written.values().removeIf(String::isEmpty);
        String separators = kind.isRedis() || kind == StoreKind.MONGODB ? "[&;]" : "&";
        for (String pair : part(parts, "query").split(separators, -1)) {
            if (!pair.isEmpty()) {
                addParameter(pair, kind, written);
            }
        }

        Map<String, String> values = new LinkedHashMap<>();
        List<String> secrets = new ArrayList<>();
        written.forEach((name, value) -> {
            values.put(name, decode(value));
            if (SECRET_NAME.matcher(name).matches() && !value.isEmpty()) {
                secrets.addAll(List.of(value, decode(value)));
            }
        });
        secrets.sort(Comparator.comparingInt(String::length).reversed());
        boolean secure = kind.isSecure(scheme) || "r2dbcs".equalsIgnoreCase(parts.group(1));
        Tls tls = Tls.take(values, kind, scheme, secure);
        String user = Objects.requireNonNullElse(values.remove("user"), "");
        String password = Objects.requireNonNullElse(values.remove("password"), "");
        String database = Objects.requireNonNullElse(values.remove("database"), "");
        return new Address(kind, scheme, user, password, hosts, database, tls, Map.copyOf(values), secrets);
    }

    private static Host host(String text, StoreKind kind) {
        Matcher parts = HOST.matcher(text);
        if (parts.matches()) {
            int port = parts.group(3) == null ? kind.defaultPort : Integer.parseInt(parts.group(3));
            if (port >= 1 && port <= 65_535) {
                return new Host(parts.group(parts.group(1) == null ? 2 : 1), port, parts.group(3) != null);
            }
        }
        throw new IllegalArgumentException(
                "each host must be NAME, [IPV6] or either with :PORT, and a port must be from 1 to 65535");
    }

    private static void addParameter(String pair, StoreKind kind, Map<String, String> values) {
        Matcher parts = PARAMETER.matcher(pair);
        if (!parts.matches()) {
            throw new IllegalArgumentException("each parameter must be NAME=VALUE; write %26 for an & in a value");
        }
        String spelling = plain(parts.group(1));
        String wanted = ALIASES.getOrDefault(spelling, spelling);
        String name = Tls.parameter(spelling)
                .or(() -> kind.parameters().stream()
                        .filter(known -> plain(known).equals(wanted))
                        .findFirst())
                .orElseThrow(() -> new IllegalArgumentException("the parameter " + parts.group(1)
                        + " is unknown; this store takes "
                        + Stream.concat(Tls.PARAMETERS.stream(), kind.parameters().stream())
                                .collect(Collectors.joining(", "))));
        String earlier = values.put(name, parts.group(2));
        if (earlier != null && !earlier.equals(parts.group(2))) {
            throw new IllegalArgumentException("the parameter " + parts.group(1) + " contradicts an earlier part");
        }
    }

    /** Returns the same text for {@code sslMode}, {@code ssl-mode} and {@code ssl_mode}. */
    static String plain(String name) {
        return name.toLowerCase(Locale.ROOT).replace("-", "").replace("_", "");
    }

    private static String part(Matcher parts, String group) {
        return Objects.requireNonNullElse(parts.group(group), "");
    }

    private static String read(String file, String source) {
        try (InputStream content = Files.newInputStream(Path.of(file))) {
            return TypedInput.strip(new String(content.readNBytes(8 * MAX_LENGTH), UTF_8));
        } catch (IOException | InvalidPathException e) {
            throw CommandFailure.usage(source + " names a file that cannot be read: " + e);
        }
    }

    /** A plus stands for a space only in forms. */
    private static String decode(String text) {
        String decoded = URLDecoder.decode(text.replace("+", "%2B"), UTF_8);
        if (decoded.indexOf(0xfffd) >= 0 || decoded.indexOf(0) >= 0) {
            throw new IllegalArgumentException("the URL must be UTF-8 without NUL, also after percent-decoding");
        }
        return decoded;
    }

    /** Returns the only host. */
    public Host host() {
        if (hosts.size() > 1) {
            throw new IllegalArgumentException(scheme + ":// takes one host, but has " + hosts.size()
                    + (kind.isRedis() ? "; use redis-cluster:// or redis-sentinel://" : ""));
        }
        return hosts.get(0);
    }

    /** Returns the hosts, separated by commas. */
    public String hostList() {
        return hosts.stream().map(Host::toString).collect(Collectors.joining(","));
    }

    /** Removes this URL's passwords from a message of a driver. */
    public String hideSecrets(String message) {
        String hidden = message;
        for (String secret : secrets) {
            hidden = hidden.replace(secret, "***");
        }
        return hidden;
    }

    /** Returns the URL without login and parameters. */
    @Override
    public String toString() {
        return scheme + "://" + hostList() + (database.isEmpty() ? "" : "/" + database);
    }
}
