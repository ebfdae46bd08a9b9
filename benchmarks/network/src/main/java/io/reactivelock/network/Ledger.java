package io.reactivelock.network;

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The judgement of safety: the journal in the database against what the callers have learned.
 *
 * @param missing the confirmed writes that the database lacks
 * @param denied the writes that the database has, although their callers were promised no effect
 * @param overwritten the increments that another one has overwritten
 * @param overwrittenInControl the same for the application without a guard
 */
record Ledger(long written, long missing, long denied, long overwritten, long overwrittenInControl) {

    /** A row of the journal. */
    record Row(String id, String counter, long number) {}

    static void createTables(Postgres postgres) {
        postgres.ask("CREATE TABLE counter (id text PRIMARY KEY, n bigint NOT NULL DEFAULT 0)");
        postgres.ask("CREATE TABLE journal (id text PRIMARY KEY, counter text NOT NULL, n bigint NOT NULL)");
        postgres.ask(Stream.of(Service.values())
                .flatMap(service -> Stream.of("a", "b").flatMap(host -> service.counters(host).stream()))
                .distinct()
                .collect(Collectors.joining("'), ('", "INSERT INTO counter (id) VALUES ('", "')")));
    }

    static List<Row> journal(Postgres postgres) {
        return postgres.ask("SELECT concat_ws(' ', id, counter, n) FROM journal").stream()
                .map(row -> row.split(" ", -1))
                .map(parts -> new Row(parts[0], parts[1], Long.parseLong(parts[2])))
                .toList();
    }

    /** The calls must have been collected before the journal was read. */
    static Ledger of(Collection<Call> calls, List<Row> journal) {
        Set<String> stored = journal.stream().map(Row::id).collect(Collectors.toSet());
        List<Call> guarded = calls.stream().filter(Call::isGuarded).toList();
        return new Ledger(
                count(guarded, Outcome.WRITTEN, stored, true),
                count(guarded, Outcome.WRITTEN, stored, false),
                count(guarded, Outcome.NOT_WRITTEN, stored, true),
                repeated(journal, false),
                repeated(journal, true));
    }

    private static long count(List<Call> calls, Outcome outcome, Set<String> stored, boolean isStored) {
        return calls.stream()
                .filter(call -> call.outcome() == outcome && stored.contains(call.id()) == isStored)
                .count();
    }

    private static long repeated(List<Row> journal, boolean ofControl) {
        Set<String> numbers = new HashSet<>();
        return journal.stream()
                .filter(row -> row.counter().startsWith(Service.UNGUARDED.name()) == ofControl)
                .filter(row -> !numbers.add(row.counter() + " " + row.number()))
                .count();
    }

    boolean isSafe() {
        return missing + denied + overwritten == 0;
    }
}
