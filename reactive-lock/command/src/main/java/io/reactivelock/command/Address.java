package io.reactivelock.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.URLDecoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The URL of a store or guard. No message quotes a URL that could not be parsed, because any part of it could be the
 * password.
 *
 * @param url the whole URL, for the driver only
 * @param login the part before the {@code @}, still encoded; can be empty
 * @param hosts hosts and ports, separated by commas
 * @param path empty, or starts with a slash
 * @param query empty, or starts with a question mark or a hash
 */
record Address(String url, String scheme, String login, String hosts, String path, String query) {
    private static final String HOST = "(?:[\\w.-]+|\\[[0-9a-fA-F:.]+])(?::[0-9]{1,5})?";
    private static final Pattern URL = Pattern.compile(
            "([a-z][a-z+-]*)://(?:([^@/?#\\s]*)@)?(" + HOST + "(?:," + HOST + ")*)(/[^@?#\\s]*)?([?#][^@\\s]*)?");
    private static final Pattern BAD_ESCAPE = Pattern.compile("%(?![0-9a-fA-F]{2})");
    private static final Pattern SECRET_PARAMETER = Pattern.compile("(?i)password=([^&#]+)");

    /** Parses a URL, or the content of the file that {@code @FILE} names. The source is an option or a variable. */
    static Address parse(String text, String source) {
        String url = text.startsWith("@") ? read(text.substring(1), source) : text;
        Matcher parts = URL.matcher(url);
        if (!parts.matches() || BAD_ESCAPE.matcher(url).find()) {
            throw Failure.usage(source + " must be a URL with a host, such as redis://HOST:6379, or @FILE;"
                    + " percent-encode @ / ? # % and spaces in a password");
        }
        return new Address(url, parts.group(1), part(parts, 2), parts.group(3), part(parts, 4), part(parts, 5));
    }

    private static String part(Matcher parts, int group) {
        return Objects.requireNonNullElse(parts.group(group), "");
    }

    private static String read(String file, String source) {
        try {
            return Files.readString(Path.of(file)).strip();
        } catch (IOException e) {
            throw Failure.usage(source + " names a file that cannot be read: " + e);
        }
    }

    String user() {
        return decode(login.substring(0, (login + ":").indexOf(':')));
    }

    String password() {
        return login.contains(":") ? decode(login.substring(login.indexOf(':') + 1)) : "";
    }

    /** Removes this URL's passwords from a message of a driver. */
    String hideSecrets(String message) {
        List<String> secrets = new ArrayList<>();
        // Redis takes a login without a colon for the password.
        if (login.contains(":") || scheme.startsWith("redis")) {
            secrets.add(login.substring(login.indexOf(':') + 1));
        }
        SECRET_PARAMETER.matcher(query).results().forEach(found -> secrets.add(found.group(1)));
        String hidden = message;
        for (String secret : secrets) {
            if (!secret.isEmpty()) {
                hidden = hidden.replace(secret, "***").replace(decode(secret), "***");
            }
        }
        return hidden;
    }

    private static String decode(String text) {
        return URLDecoder.decode(text.replace("+", "%2B"), UTF_8);
    }

    /** Returns the URL without login and parameters. */
    @Override
    public String toString() {
        return scheme + "://" + hosts + path;
    }
}
