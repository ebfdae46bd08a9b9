package io.reactivelock.kubernetes;

import com.grack.nanojson.JsonArray;
import com.grack.nanojson.JsonObject;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.record.LockRecord;
import io.reactivelock.record.RecordAge;
import io.reactivelock.shared.internal.Texts;
import io.reactivelock.spi.LockNote;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * The stored format: a Lease as the server returned it. The lock's record and its note are annotations, and the spec
 * repeats the record for client-go and kubectl. A spec that contradicts the record stems from another program, and
 * reads as that program's grant. Changes are copies, which keep every field of other programs.
 *
 * @param date the server's time at the reply, in whole seconds
 */
record LeaseObject(JsonObject json, Instant date) {
    /** How long a Lease stays after its last use, or after its lease has expired; as long as a client keeps it. */
    static final Duration RETENTION = Duration.ofHours(1);

    private static final String NAME = "reactivelock.io/name";
    private static final String RECORD = "reactivelock.io/record";
    private static final String NOTE = "reactivelock.io/note";
    private static final String MANAGED_BY = "app.kubernetes.io/managed-by";
    private static final String MANAGER = "reactive-lock";
    private static final DateTimeFormatter MICROSECONDS =
            DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSSSS'Z'").withZone(ZoneOffset.UTC);

    /** Returns a new Lease without a record. */
    static LeaseObject blank(String name) {
        JsonObject metadata = new JsonObject(Map.of(
                "name", LeaseNames.of(name),
                "labels", new JsonObject(Map.of(MANAGED_BY, MANAGER)),
                "annotations", new JsonObject(Map.of(NAME, name))));
        return new LeaseObject(new JsonObject(Map.of("metadata", metadata)), Instant.EPOCH);
    }

    /** Returns the lock name, or empty if no client has written to this Lease. A copy under another name has none. */
    Optional<String> lockName() {
        return annotation(NAME)
                .filter(name -> LeaseNames.of(name).equals(metadata().getString("name")));
    }

    /** Returns the record, or throws a permanent {@link LockBackendException}. */
    LockRecord record(String name) {
        return LockRecord.decode(name, () -> {
            LockRecord own = annotation(RECORD).map(LockRecord::parse).orElse(null);
            if (own != null
                    && (own.holder() == null ? identity().isEmpty() : identity().endsWith("_" + own.holder()))) {
                return own;
            }
            long token = Math.max(tokenFloor(), own == null ? 0 : own.lastToken());
            return identity().isEmpty()
                    ? new LockRecord(version(), null, token, token, 0, null)
                    : new LockRecord(version(), foreignHolder(), token, token, 1000 * durationSeconds(), null);
        });
    }

    /** Returns the record, or empty if the Lease has none that a client can use. */
    Optional<LockRecord> usableRecord() {
        try {
            return Optional.of(record(""));
        } catch (LockBackendException unusable) {
            return Optional.empty();
        }
    }

    /** @param now this machine's time of day, for the dates of the spec */
    JsonObject withRecord(String name, LockRecord next, String instance, Instant now) {
        JsonObject spec = new JsonObject(spec());
        String time = MICROSECONDS.format(now);
        spec.put("renewTime", time);
        // client-go compares renewTime in whole seconds, so it can miss a renewal for one second.
        spec.put("leaseDurationSeconds", (next.leaseMillis() + 999) / 1000 + 1);
        if (next.holder() == null) {
            spec.put("holderIdentity", "");
        } else if (!identity().endsWith("_" + next.holder())) {
            spec.put("holderIdentity", instance + "_" + next.holder());
            spec.put("acquireTime", time);
            spec.put("leaseTransitions", (spec.getInt("leaseTransitions") + 1) & Integer.MAX_VALUE);
        }
        JsonObject lease = annotated(name, RECORD, next.toText());
        lease.put("spec", spec);
        return lease;
    }

    /** Returns the note that a client has written, unless it has expired. A malformed one is a permanent error. */
    Optional<LockNote> note() {
        try {
            return annotation(NOTE)
                    .map(text -> text.split(" ", 4))
                    .filter(fields -> !date.isAfter(Instant.parse(fields[2])))
                    .map(fields -> new LockNote(Long.parseLong(fields[0]), Instant.parse(fields[1]), fields[3]));
        } catch (RuntimeException e) {
            throw new LockBackendException(
                    lockName().orElse(""), Kind.PERMANENT, "the annotation " + NOTE + " is malformed; delete it", e);
        }
    }

    /** Returns a note with the identity of another program's leader, which writes none, while that program renews. */
    Optional<LockNote> noteOfForeignHolder() {
        return usableRecord()
                .filter(record -> foreignHolder().equals(record.holder()))
                .filter(record -> !date.isAfter(lastWrite().plusSeconds(durationSeconds())))
                .map(record -> new LockNote(
                        record.token(), Instant.parse(spec().getString("acquireTime", date.toString())), identity()));
    }

    JsonObject withNote(String name, LockNote note, Duration kept) {
        return annotated(name, NOTE, note.token() + " " + note.since() + " " + date.plus(kept) + " " + note.text());
    }

    /** Returns whether a client has created this Lease, and its deletion loses no live holder, note or token. */
    boolean isUnusedFor(Duration unused, Instant now, boolean trustsAge) {
        try {
            LockRecord record = record("");
            return MANAGER.equals(child(metadata(), "labels").getString(MANAGED_BY))
                    && !date.isBefore(lastWrite().plus(unused))
                    && (record.holder() == null || (trustsAge && isAbandoned(record, now)))
                    && record.lastToken() <= tokenFloor()
                    && note().isEmpty();
        } catch (LockBackendException malformed) {
            return false;
        }
    }

    private boolean isAbandoned(LockRecord record, Instant now) {
        // The tenth far exceeds the margin for a holder's slow clock.
        Duration longest = RETENTION.plusMillis(record.leaseMillis()).plusMillis(record.leaseMillis() / 10);
        return age(now).filter(age ->
                        age.byServer().compareTo(longest) > 0 && age.byClients().compareTo(longest) > 0)
                .isPresent();
    }

    /**
     * Returns the age of the last write, or empty if the server or the writer has not dated it.
     *
     * @param now this machine's time of day
     */
    Optional<RecordAge> age(Instant now) {
        return lastDatedWrite()
                .flatMap(second -> Optional.ofNullable(spec().getString("renewTime"))
                        .map(renewed -> new RecordAge(
                                Duration.between(second.plusSeconds(1), date),
                                Duration.between(Instant.parse(renewed), now))));
    }

    /** Returns the conditions under which the server has exactly this state of the Lease. */
    JsonObject preconditions() {
        return new JsonObject(Map.of("uid", metadata().getString("uid"), "resourceVersion", Long.toString(version())));
    }

    private Instant lastWrite() {
        return lastDatedWrite().orElseGet(() -> Instant.parse(metadata().getString("creationTimestamp")));
    }

    /**
     * The server dates the last write of each program, in whole seconds. A Lease has no such date if it was created
     * bare, or if its managedFields were cleared.
     */
    private Optional<Instant> lastDatedWrite() {
        return metadata().getArray("managedFields", new JsonArray()).stream()
                .map(entry -> ((JsonObject) entry).getString("time"))
                .filter(Objects::nonNull)
                .map(Instant::parse)
                .max(Comparator.naturalOrder());
    }

    private JsonObject annotated(String name, String key, String value) {
        JsonObject annotations = new JsonObject(child(metadata(), "annotations"));
        annotations.putAll(Map.of(NAME, name, key, value));
        JsonObject metadata = new JsonObject(metadata());
        metadata.put("annotations", annotations);
        metadata.remove("managedFields"); // the server keeps its own
        JsonObject lease = new JsonObject(json);
        lease.put("metadata", metadata);
        return lease;
    }

    long version() {
        String text = metadata().getString("resourceVersion", "");
        try {
            return Long.parseLong(text);
        } catch (NumberFormatException e) {
            throw new LockBackendException(
                    lockName().orElse(""),
                    Kind.PERMANENT,
                    "fencing tokens need a resourceVersion that is a number below 2^63, but it was "
                            + Texts.quoted(text) + "; choose another store",
                    e);
        }
    }

    private long tokenFloor() {
        return VersionTokens.floorOf(version());
    }

    private String identity() {
        return spec().getString("holderIdentity", "");
    }

    private Holder foreignHolder() {
        return Holder.parse(LeaseNames.hash(identity()));
    }

    private long durationSeconds() {
        return spec().getLong("leaseDurationSeconds");
    }

    private Optional<String> annotation(String key) {
        return Optional.ofNullable(child(metadata(), "annotations").getString(key));
    }

    private JsonObject metadata() {
        return child(json, "metadata");
    }

    private JsonObject spec() {
        return child(json, "spec");
    }

    private static JsonObject child(JsonObject parent, String key) {
        return parent.getObject(key, new JsonObject());
    }
}
