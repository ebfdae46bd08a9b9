package io.reactivelock.generated.connections;

import java.util.List;
import java.util.stream.Stream;

/** The application's functions and procedures. Those with the same name play the same part on each server. */
final class Routines {
    private static final List<String> ON_POSTGRES = List.of(
            "commits_#() {first}; COMMIT; {first};",
            "fails_#() {first}; {fail};",
            "transfers_#() COMMIT; {first}; {second}; COMMIT;",
            "fails_halfway_#() {second}; COMMIT; {first}; {fail}; COMMIT;",
            "rolls_back_#() {first}; COMMIT; {second}; ROLLBACK; {first};",
            "handles_#() {first}; BEGIN {second}; {fail}; EXCEPTION WHEN OTHERS THEN NULL; END;",
            "chooses_level_#() COMMIT; SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; {first};",
            "pauses_#() {first}; COMMIT; PERFORM meet(2); {second};",
            "pauses_halfway_#() COMMIT; {first}; PERFORM meet(2); {second}; COMMIT;");

    private static final List<String> ON_MYSQL = List.of(
            "writes_#() {first}; SELECT n FROM item_# WHERE id = 1;",
            "commits_#() {first}; COMMIT; {first};",
            "fails_#() {first}; {fail};",
            "transfers_#() START TRANSACTION; {first}; {second}; COMMIT;",
            "fails_halfway_#() {second}; START TRANSACTION; {first}; {fail}; COMMIT;",
            "rolls_back_#() {first}; START TRANSACTION; {second}; ROLLBACK; {first};",
            "handles_#() DECLARE EXIT HANDLER FOR SQLEXCEPTION ROLLBACK; {first}; {fail};",
            "chooses_level_#() SET TRANSACTION ISOLATION LEVEL READ COMMITTED; START TRANSACTION; {first}; COMMIT;",
            "pauses_#() {first}; SET @mine = meet(2); {second};",
            "pauses_halfway_#() START TRANSACTION; {first}; SET @mine = meet(2); {second}; COMMIT;",
            "reserves_#() START TRANSACTION; {first};",
            "resignals_#() DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN ROLLBACK; RESIGNAL; END;"
                    + " START TRANSACTION; {first}; {fail}; COMMIT;",
            "goes_on_#() DECLARE CONTINUE HANDLER FOR SQLEXCEPTION BEGIN END; {first}; {fail}; {second};",
            "switches_mode_#() DECLARE saved int DEFAULT @@autocommit;"
                    + " SET autocommit = 0; {first}; {second}; COMMIT; SET autocommit = saved;");

    private Routines() {}

    /** Writes out the statements that procedures and scripts share. */
    static String expanded(String template) {
        return template.replace("{first}", "UPDATE item_# SET n = n + 1 WHERE id = 1")
                .replace("{second}", "UPDATE item_# SET n = n + 2 WHERE id = 3")
                .replace("{fail}", "INSERT INTO item_# VALUES (99, 0), (99, 0)");
    }

    /** Returns the routines of both connections. {@link Rival} explains {@code meet}. */
    static List<String> shared(boolean isPostgres) {
        if (isPostgres) {
            return List.of(
                    "CREATE FUNCTION fails_at_four(id int) RETURNS int LANGUAGE plpgsql"
                            + " AS 'BEGIN RETURN 12 / (4 - id); END'",
                    "CREATE FUNCTION meet(place int) RETURNS int LANGUAGE plpgsql"
                            + " SECURITY DEFINER SET deadlock_timeout = 1 AS 'BEGIN IF place = 2 THEN"
                            + " PERFORM pg_advisory_lock_shared({key}, 9); PERFORM pg_advisory_unlock_shared({key}, 9);"
                            + " PERFORM FROM {home}.contested FOR UPDATE; END IF; RETURN 1; END'");
        }
        return List.of(
                "CREATE FUNCTION fails_at_four(id int) RETURNS int DETERMINISTIC"
                        + " BEGIN IF id = 4 THEN SIGNAL SQLSTATE '22012'; END IF; RETURN id; END",
                "CREATE FUNCTION meet(place int) RETURNS int BEGIN DECLARE ignored int; IF place = 2 THEN"
                        + " SET ignored = GET_LOCK('{home} gate', " + Tables.LOCK_SECONDS + ");"
                        + " SET ignored = RELEASE_LOCK('{home} gate');"
                        + " SELECT id INTO ignored FROM contested FOR UPDATE; END IF; RETURN 1; END");
    }

    /** Returns the routines that each connection has for its own table. */
    static List<String> ofSide(boolean isPostgres) {
        Stream<String> others = isPostgres
                ? Stream.of(
                        "CREATE FUNCTION bump_#() RETURNS int LANGUAGE sql AS '{first} RETURNING n'",
                        "CREATE PROCEDURE writes_#() LANGUAGE sql AS '{first}'")
                : Stream.of("CREATE FUNCTION bump_#() RETURNS int DETERMINISTIC BEGIN {first}; RETURN 1; END");
        String frame = isPostgres
                ? "CREATE PROCEDURE $1 LANGUAGE plpgsql AS 'BEGIN $2 END'"
                : "CREATE PROCEDURE $1 BEGIN $2 END";
        Stream<String> procedures =
                (isPostgres ? ON_POSTGRES : ON_MYSQL).stream().map(line -> line.replaceFirst("(\\S+) (.+)", frame));
        return Stream.concat(others, procedures).map(Routines::expanded).toList();
    }
}
