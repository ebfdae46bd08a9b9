package io.reactivelock.fencing.internal.postgresql;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.reactivelock.fencing.postgresql.FenceCall;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** A call with literals for its parameters. Only such a text can share a message with other statements. */
final class PostgresText {
    /** The parameters of a resource, a token and a holder. Without a cast, another user's overload could match. */
    static final String LEASE = "$1, $2::pg_catalog.int8, $3";

    private static final Pattern PARAMETER = Pattern.compile("\\$(\\d+)");

    /** The characters that mean the same in each encoding, to each driver, and under each setting of a session. */
    private static final Pattern PLAIN = Pattern.compile("[A-Za-z0-9_:./-]*+");

    private PostgresText() {}

    static String of(FenceCall call) {
        return PARAMETER
                .matcher(call.sql())
                .replaceAll(number ->
                        "(" + literal(call.parameters().get(Integer.parseInt(number.group(1)) - 1)) + ")");
    }

    /** A string that is not plain travels as hexadecimal digits. */
    private static String literal(Object value) {
        if (value instanceof Number || value instanceof Boolean) {
            return value.toString();
        }
        if (value instanceof Object[] values) {
            return Arrays.stream(values).map(PostgresText::literal).collect(Collectors.joining(", ", "ARRAY[", "]"));
        }
        String text = (String) value;
        return PLAIN.matcher(text).matches()
                ? "pg_catalog.text '" + text + "'"
                : "pg_catalog.convert_from(pg_catalog.decode('" + HexFormat.of().formatHex(text.getBytes(UTF_8))
                        + "', 'hex'), 'UTF8')";
    }
}
