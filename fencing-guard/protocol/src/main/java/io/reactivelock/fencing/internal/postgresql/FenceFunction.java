package io.reactivelock.fencing.internal.postgresql;

import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The SQL functions and procedures that the guard calls, with their parameter types. */
enum FenceFunction {
    ADVANCE(Routine.PROCEDURE, "text", "int8", "text", "int4", "bool"),
    ADVANCE_PREPARED("text", "int8", "text", "int4", "bool"),

    CHECK("text", "int8", "text", "int4", "int4"),
    CHECK_ALL("text[]", "int8[]", "text[]", "int4", "int4"),
    CHECK_ONCE("text", "int8", "text", "text", "int4", "int4"),
    CONFIRM("text", "int8", "text"),
    END_STUCK("text", "int8"),
    ENFORCE(Routine.SHARED, "regclass", "text", "int4"),
    ENTER(Routine.PROCEDURE, "text", "int8", "text"),
    ENTER_PREPARED("text", "int8", "text"),
    ENTER_SESSION(Routine.FUNCTION_V2, "text", "int8", "text", "int4"),
    EXPLAIN_REFUSAL("text", "int8", "text"),

    FORGET(Routine.SHARED, "interval", "int4"),
    LEAVE_SESSION("text"),
    LIFT(Routine.SHARED, "regclass", "int4"),
    LOCK(Routine.PROCEDURE, "text", "int8", "text", "int4", "int4"),
    LOCK_PREPARED("text", "int8", "text", "int4", "int4"),
    ONCE("text", "text", "int8", "int4"),
    OPEN("int4", "int4"),
    OPERATION_NAME(Routine.SHARED, "text"),
    REFUSED("text", "int8", "text"),
    REMEMBER("text", "text", "text"),
    SHARE(Routine.FUNCTION_V2, "text", "int8", "bool"),
    STILL_PASSED(Routine.PROCEDURE),
    TRY_ADVANCE(Routine.FUNCTION_V2, "text", "int8", "text");

    /** The script explains which routines have a version in their names. */
    private enum Routine {
        FUNCTION("SELECT ", "fencing_guard_%s_v1"),
        FUNCTION_V2("SELECT ", "fencing_guard_%s_v2"),
        PROCEDURE("CALL ", "fencing_guard3_%s_v1"),
        SHARED("SELECT ", "fencing_guard_%s");

        private final String verb;
        private final String format;

        Routine(String verb, String format) {
            this.verb = verb;
            this.format = format;
        }
    }

    private final String function;
    private final String signature;
    private final String call;

    FenceFunction(String... types) {
        this(Routine.FUNCTION, types);
    }

    FenceFunction(Routine routine, String... types) {
        function = routine.format.formatted(name().toLowerCase(Locale.ROOT));
        signature = function
                + Arrays.stream(types).map(type -> "pg_catalog." + type).collect(Collectors.joining(",", "(", ")"));
        call = routine.verb
                + on(IntStream.range(0, types.length)
                        .mapToObj(i -> parameter(i + 1, types[i]))
                        .toArray(String[]::new));
    }

    /** Returns the name and parameter types in the format of {@code regprocedure}. */
    String signature() {
        return signature;
    }

    /** Returns the signatures of all routines. */
    static String[] signatures() {
        return Arrays.stream(values()).map(FenceFunction::signature).toArray(String[]::new);
    }

    /** Returns a statement that calls the function with one bind parameter per argument. */
    String call() {
        return call;
    }

    /** Returns an expression that calls the function. */
    String on(String... arguments) {
        return function + Arrays.stream(arguments).collect(Collectors.joining(", ", "(", ")"));
    }

    /** Returns an always-true condition that sets the lock timeout if the session has none. */
    static String limitLockWaits(String millis) {
        return "CASE WHEN pg_catalog.current_setting('lock_timeout') OPERATOR(pg_catalog.=) '0'"
                + " THEN pg_catalog.set_config('lock_timeout', " + millis + ", true) IS NOT NULL ELSE true END";
    }

    /** Returns a parameter with a cast. Without the cast, another user's overload could match better and be called. */
    static String parameter(int number, String type) {
        // a table is sent by name and resolved through the session's search_path
        return "$" + number + "::pg_catalog." + (type.equals("regclass") ? "text::pg_catalog.regclass" : type);
    }
}
