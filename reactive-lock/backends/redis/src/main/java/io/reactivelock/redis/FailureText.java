package io.reactivelock.redis;

import io.lettuce.core.RedisURI;
import io.reactivelock.shared.internal.Texts;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Quotes a server's address and the driver's messages, shortened and without passwords. */
final class FailureText {
    /** Redis echoes the arguments of an unknown command. For AUTH, they contain the password. */
    private static final Pattern ARGUMENTS = Pattern.compile(",? with args beginning with.*", Pattern.DOTALL);

    private FailureText() {}

    /** Returns the address of a URI, without user and password. */
    static String address(RedisURI uri) {
        if (!uri.getSentinels().isEmpty()) {
            return uri.getSentinels().stream()
                    .map(FailureText::address)
                    .collect(Collectors.joining(", ", "sentinels ", ", master " + uri.getSentinelMasterId()));
        }
        return uri.getSocket() == null ? uri.getHost() + ":" + uri.getPort() : uri.getSocket();
    }

    /**
     * Joins the distinct messages of all causes. The outer ones name the address, and the innermost the reason.
     *
     * @param server the address, or empty if only the user's client knows it
     */
    static String of(String server, Throwable failure) {
        List<String> messages = new ArrayList<>();
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            String message = quote(cause);
            if (!(cause instanceof CompletionException)
                    && messages.stream().noneMatch(known -> known.contains(message))) {
                messages.removeIf(message::contains);
                messages.add(message);
            }
        }
        String reason = String.join(": ", messages);
        return reason.contains(server) ? reason : server + ": " + reason;
    }

    private static String quote(Throwable cause) {
        String message = Objects.toString(cause.getMessage(), cause.getClass().getSimpleName());
        String text = ARGUMENTS
                .matcher(message)
                .replaceFirst("")
                .replace("/<unresolved>", "")
                .strip();
        return Texts.excerpt(text);
    }
}
