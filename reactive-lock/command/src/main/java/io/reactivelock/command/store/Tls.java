package io.reactivelock.command.store;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The TLS of an address. All stores take the parameters of all clients, with one meaning. Parameters that contradict
 * each other are refused, so that none is dropped.
 *
 * @param ca the file of the trusted certificates, or null for the JVM's trust store
 * @param cert the file of the client's certificate, or null
 * @param key the file of the client's key, or null if it is in the certificate's file
 */
public record Tls(
        Mode mode,
        @Nullable String ca,
        @Nullable String cert,
        @Nullable String key,
        @Nullable String keyPassword) {

    /** The spellings that messages and the manual use. */
    static final List<String> PARAMETERS = List.of("sslmode", "sslrootcert", "sslcert", "sslkey", "sslpassword");

    /** Each line has the spellings of one parameter. */
    private static final List<List<String>> SPELLINGS = List.of(
            List.of("sslmode", "tlsmode"),
            List.of("ssl", "tls", "usessl"),
            List.of("verifypeer", "sslcertreqs"),
            List.of("tlsinsecure", "tlsallowinvalidcertificates"),
            List.of("tlsallowinvalidhostnames", "sslinvalidhostnameallowed"),
            List.of("sslrootcert", "sslca", "serversslcert", "sslcacerts", "tlscafile", "cacert"),
            List.of("sslcert", "clientsslcert", "sslcertfile", "tlscertificatekeyfile", "cert"),
            List.of("sslkey", "clientsslkey", "sslkeyfile", "key"),
            List.of("sslpassword", "sslkeypassword", "clientsslpassword", "tlscertificatekeyfilepassword"));

    public enum Mode {
        DISABLE("disable disabled false 0"),
        ALLOW("allow"),
        PREFER("prefer preferred"),
        REQUIRE("require required trust enabletrust"),
        VERIFY_CA("verifyca enablewithouthostnameverification"),
        VERIFY_FULL("verifyfull verifyidentity enable true 1"),

        /** TLS from the first byte, to a proxy in front of an SQL server. */
        TUNNEL("tunnel");

        private final String spellings;

        Mode(String spellings) {
            this.spellings = spellings;
        }

        private static Mode parse(String text) {
            return Arrays.stream(values())
                    .filter(mode -> List.of(mode.spellings.split(" ", -1)).contains(Address.plain(text)))
                    .findFirst()
                    .orElseThrow(() -> new IllegalArgumentException(
                            "sslmode must be disable, prefer, require, verify-ca or verify-full"));
        }

        boolean alwaysEncrypts() {
            return this != DISABLE && this != ALLOW && this != PREFER;
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /** Returns the first spelling of a parameter, if it is one of TLS. */
    static Optional<String> parameter(String spelling) {
        return SPELLINGS.stream()
                .filter(line -> line.contains(spelling))
                .map(line -> line.get(0))
                .findFirst();
    }

    /**
     * Removes the parameters of TLS from the map, and returns their meaning.
     *
     * @param secure whether the scheme demands TLS
     */
    static Tls take(Map<String, String> parameters, StoreKind kind, String scheme, boolean secure) {
        String ca = parameters.remove("sslrootcert");
        String cert = parameters.remove("sslcert");
        String key = parameters.remove("sslkey");
        String keyPassword = parameters.remove("sslpassword");
        if (cert == null && (key != null || keyPassword != null)) {
            throw new IllegalArgumentException("sslkey and sslpassword need sslcert");
        }
        Optional<Boolean> flag = takeFlag(parameters, "ssl");
        boolean demanded = secure || flag.orElse(false) || ca != null;
        List<Mode> modes = takeModes(parameters);
        if (!flag.orElse(true)) {
            modes.add(Mode.DISABLE);
        }
        if (modes.stream().distinct().count() > 1) {
            throw new IllegalArgumentException("the parameters ask for different modes of TLS: " + modes);
        }

        Mode mode;
        if (!modes.isEmpty()) {
            mode = modes.get(0);
        } else if (demanded || cert != null || scheme.equals("mongodb+srv")) {
            mode = Mode.VERIFY_FULL;
        } else {
            boolean local = parameters.containsKey("socket") || parameters.containsKey("unixSocket");
            mode = local ? Mode.DISABLE : kind.tlsModes().get(0);
        }
        if ((demanded && !mode.alwaysEncrypts()) || (cert != null && mode == Mode.DISABLE)) {
            throw new IllegalArgumentException(
                    "the scheme, ssl=true or a certificate asks for TLS, but the mode is " + mode);
        }
        // As in libpq, a given authority is always checked.
        mode = mode == Mode.REQUIRE && ca != null ? Mode.VERIFY_CA : mode;
        if (!kind.tlsModes().contains(mode)) {
            throw new IllegalArgumentException(
                    "sslmode of " + scheme + ":// must be one of " + kind.tlsModes() + ", but was " + mode);
        }
        if (mode.alwaysEncrypts() && (parameters.containsKey("socket") || parameters.containsKey("unixSocket"))) {
            throw new IllegalArgumentException("a socket has no TLS, but the mode is " + mode);
        }
        return new Tls(mode, "system".equals(ca) ? null : ca, cert, key, keyPassword);
    }

    private static List<Mode> takeModes(Map<String, String> parameters) {
        List<Mode> modes = new ArrayList<>();
        Optional.ofNullable(parameters.remove("sslmode")).map(Mode::parse).ifPresent(modes::add);
        Optional.ofNullable(parameters.remove("verifypeer"))
                .map(text -> switch (Address.plain(text)) {
                    case "none" -> Mode.REQUIRE;
                    case "ca" -> Mode.VERIFY_CA;
                    case "full", "required" -> Mode.VERIFY_FULL;
                    default -> throw new IllegalArgumentException("verifyPeer must be none, ca or full");
                })
                .ifPresent(modes::add);
        boolean anyHost = takeFlag(parameters, "tlsallowinvalidhostnames").orElse(false);
        if (takeFlag(parameters, "tlsinsecure").orElse(false)) {
            modes.add(Mode.REQUIRE);
        } else if (anyHost) {
            modes.add(Mode.VERIFY_CA);
        }
        return modes;
    }

    static Optional<Boolean> takeFlag(Map<String, String> parameters, String name) {
        return Optional.ofNullable(parameters.remove(name)).map(text -> switch (text.toLowerCase(Locale.ROOT)) {
            case "true", "1", "yes", "on" -> true;
            case "false", "0", "no", "off" -> false;
            default -> throw new IllegalArgumentException("the parameter " + name + " must be true or false");
        });
    }

    public boolean isOn() {
        return mode != Mode.DISABLE;
    }

    boolean checksCertificate() {
        return mode == Mode.VERIFY_CA || mode == Mode.VERIFY_FULL || ca != null;
    }

    boolean checksHost() {
        return mode == Mode.VERIFY_FULL;
    }

    @Override
    public String toString() {
        return mode.toString();
    }
}
