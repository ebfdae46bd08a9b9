package io.reactivelock.idempotency.internal;

import io.reactivelock.fencing.FencingGuardObserver.RequestOutcome;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The result of an operation: a response, and the fingerprint of its request.
 *
 * <p>Format 1 is ASCII: {@code http1 <fingerprint> <status> <headers> <length of the body> <body>}. Headers and body
 * are Base64. The headers are names and values in turn, each in the form of {@link DataOutputStream#writeUTF}. Two
 * names carry the canonical fingerprint and the removed headers. The hash of each {@link Scope} is stored as the name
 * of a removed header, so a release that does not know the scope still replays the response.
 */
record StoredResponse(Fingerprint fingerprint, Response response) {
    /** The most bytes of the headers, with 4 bytes for the lengths of each. */
    static final int MAX_HEADERS = 8 * 1024;

    private static final String FORMAT = "http1";
    private static final String CANONICAL = "Idempotent-Canonical";
    private static final String REMOVED = "Idempotent-Removed";

    /** Covers the format, the fingerprints, two numbers, the spaces and the padding of Base64. */
    private static final int FRAME = 660;

    /** Returns the most characters of a result. */
    static int maxLength(int maxBody) {
        return FRAME + (MAX_HEADERS + maxBody) * 4 / 3;
    }

    /** @throws Problem if the headers are too large */
    String encode() {
        Base64.Encoder base64 = Base64.getEncoder();
        return FORMAT + " " + fingerprint.exact() + " " + response.status() + " " + base64.encodeToString(headerBytes())
                + " " + response.body().length + " " + base64.encodeToString(response.body());
    }

    private byte[] headerBytes() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            for (Map.Entry<String, String> header : response.headers()) {
                out.writeUTF(header.getKey());
                out.writeUTF(header.getValue());
            }
            for (String name : response.removed()) {
                out.writeUTF(REMOVED);
                out.writeUTF(name);
            }
            if (bytes.size() > MAX_HEADERS) {
                throw headersTooLarge();
            }
            if (!fingerprint.canonical().equals(fingerprint.exact())) {
                out.writeUTF(CANONICAL);
                out.writeUTF(fingerprint.canonical());
            }
            for (Map.Entry<Scope, String> scope : fingerprint.scopes().entrySet()) {
                out.writeUTF(REMOVED);
                out.writeUTF(scope.getKey().prefix + scope.getValue());
            }
        } catch (IOException textAbove64KiB) {
            throw headersTooLarge();
        }
        return bytes.toByteArray();
    }

    private static Problem headersTooLarge() {
        return new Problem(
                Problem.Type.RESPONSE_TOO_LARGE,
                "The headers of a response to a request with an Idempotency-Key must have at most " + MAX_HEADERS
                        + " bytes. The request was rolled back.");
    }

    /** @throws IllegalArgumentException if the text is damaged or has another format */
    static StoredResponse decode(String text) {
        String[] fields = text.split(" ", 6);
        if (fields.length < 6 || !fields[0].equals(FORMAT)) {
            throw new IllegalArgumentException("the result does not have the format " + FORMAT);
        }
        int status = Integer.parseInt(fields[2]);
        byte[] body = Base64.getDecoder().decode(fields[5]);
        if (status < 200 || status > 999 || body.length != Integer.parseInt(fields[4])) {
            throw new IllegalArgumentException(
                    "the result is damaged: status " + status + ", " + body.length + " of " + fields[4] + " bytes");
        }
        List<Map.Entry<String, String>> headers = new ArrayList<>();
        Set<String> removed = new TreeSet<>();
        String canonical = fields[1];
        Map<Scope, String> scopes = new EnumMap<>(Scope.class);
        for (Map.Entry<String, String> header : headers(Base64.getDecoder().decode(fields[3]))) {
            switch (header.getKey()) {
                case CANONICAL -> canonical = header.getValue();
                case REMOVED ->
                    Stream.of(Scope.values())
                            .filter(scope -> header.getValue().startsWith(scope.prefix))
                            .findFirst()
                            .ifPresentOrElse(
                                    scope -> scopes.put(scope, header.getValue().substring(scope.prefix.length())),
                                    () -> removed.add(header.getValue()));
                default -> headers.add(header);
            }
        }
        return new StoredResponse(
                new Fingerprint(fields[1], canonical, scopes),
                new Response(status, headers, removed, body, RequestOutcome.REPLAY));
    }

    private static List<Map.Entry<String, String>> headers(byte[] bytes) {
        List<Map.Entry<String, String>> headers = new ArrayList<>();
        try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes))) {
            while (in.available() > 0) {
                headers.add(Map.entry(in.readUTF(), in.readUTF()));
            }
        } catch (IOException e) {
            throw new IllegalArgumentException("the headers of the result are damaged", e);
        }
        return headers;
    }
}
