package io.reactivelock.fencing.internal.mysql;

import static io.reactivelock.fencing.FencingGuardException.excerpt;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.internal.MonitoredSession;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.postgresql.FenceCall;
import io.reactivelock.shared.internal.FailureReason;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Finds out whether the triggers of another user still work. A trigger runs with the rights of the user who created it,
 * and fails every write after that user is dropped. An ordinary user cannot look other users up, so a probe fires the
 * trigger and rolls back. (E17)
 */
final class MySqlDefiners {
    enum State {
        WORKING,
        BROKEN,
        /** The probe has not reached the trigger: the table is empty, locked, or read-only for this user. */
        UNKNOWN
    }

    /** No check has this id, so a trigger reads the fences with its rights, and then rejects the write. */
    private static final String PREPARE =
            "SET @fencing_guard_check = 0, @@session.autocommit = 0," + " @@session.innodb_lock_wait_timeout = 1";

    private static final String LIMIT_TABLE_WAITS = "SET @@session.lock_wait_timeout = 1";
    private static final String RESTORE = "SET @@session.autocommit = 1, @fencing_guard_check = NULL";

    private final MySqlErrors errors;

    MySqlDefiners(MySqlErrors errors) {
        this.errors = errors;
    }

    /** Fails if the triggers of a table in the session's database are broken. */
    Mono<Void> verify(MonitoredSession<?> link, String what) {
        return triggers(link, MySqlTriggers.ofOthers(what))
                .filter(trigger -> trigger.column() != null)
                .distinct(Trigger::table)
                .concatMap(trigger -> MySqlDdlSettings.restoring(
                                link,
                                link.send(LIMIT_TABLE_WAITS)
                                        .then(probe(link, new MySqlTable("", trigger.table()), trigger)))
                        .filter(State.BROKEN::equals)
                        .flatMap(state -> Mono.error(broken(what, trigger))))
                .then();
    }

    private static FencingGuardException broken(String what, Trigger trigger) {
        return FailureReason.ENFORCED_TRIGGERS_BROKEN.attachTo(new FencingGuardException(
                Kind.PERMANENT,
                what + ": the triggers of table " + excerpt(trigger.table()) + " fail every write,"
                        + " because the user who enforced it is dropped or has lost a right;"
                        + " call enforce again",
                null));
    }

    /** Emits the state of a table's triggers; those of this user count as working. The caller restores the settings. */
    Mono<State> of(MonitoredSession<?> link, String what, MySqlTable table) {
        return triggers(link, MySqlTriggers.ofOthers(what, table)).collectList().flatMap(others -> {
            if (others.isEmpty()) {
                return Mono.just(State.WORKING);
            }
            // the probe fires only the trigger for UPDATE, which says nothing about another definer
            boolean oneDefiner =
                    others.stream().map(Trigger::definer).distinct().count() == 1;
            return Flux.fromIterable(others)
                    .filter(trigger -> trigger.column() != null)
                    .next()
                    .flatMap(trigger -> probe(link, table, trigger))
                    .filter(state -> oneDefiner || state == State.BROKEN)
                    .defaultIfEmpty(State.UNKNOWN);
        });
    }

    /** The first UPDATE fires no trigger. It shows that a missing right in the second is not that of this user. */
    private Mono<State> probe(MonitoredSession<?> link, MySqlTable table, Trigger trigger) {
        String column = Objects.requireNonNull(trigger.column());
        Mono<State> fire = link.send(MySqlTriggers.touch(table, column, 1))
                .thenReturn(State.UNKNOWN)
                .onErrorReturn(errors::isUnguarded, State.WORKING)
                .onErrorReturn(errors::isOfDefiner, State.BROKEN);
        return link.send(PREPARE)
                .then(link.send(MySqlTriggers.touch(table, column, 0)))
                .then(fire)
                .onErrorReturn(errors::isRejection, State.UNKNOWN)
                .delayUntil(state -> link.send(MySqlTransactionSql.ROLLBACK).then(link.send(RESTORE)))
                .doOnError(e -> link.markUnusable()); // the transaction may still be open
    }

    private static Flux<Trigger> triggers(MonitoredSession<?> link, FenceCall call) {
        return link.send(call).flatMapIterable(Reply::rows).map(Trigger::of);
    }

    private record Trigger(
            String table, String definer, @Nullable String column) {
        static Trigger of(List<@Nullable Object> row) {
            Object column = row.get(2);
            return new Trigger(
                    String.valueOf(row.get(0)), String.valueOf(row.get(1)), column == null ? null : column.toString());
        }
    }
}
