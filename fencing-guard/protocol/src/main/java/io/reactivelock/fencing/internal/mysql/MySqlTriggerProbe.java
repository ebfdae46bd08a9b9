package io.reactivelock.fencing.internal.mysql;

import static io.reactivelock.fencing.FencingGuardException.excerpt;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.internal.call.MonitoredSession;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.shared.internal.FailureReason;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Tests whether an enforced table's triggers still work if another user created them. {@link MySqlDdlRunner} calls it
 * for {@code enforce} and {@code verifySchema}. Stateless.
 *
 * <p>A trigger runs with the privileges of its definer, and fails every write once that user is dropped. An ordinary
 * user cannot look up other users, so the probe fires the trigger with an UPDATE and rolls back. (E17)
 */
record MySqlTriggerProbe(MySqlErrors errors) {
    enum State {
        WORKING,
        BROKEN,
        /** The probe was inconclusive, as when the table is empty, locked or read-only, or the definers differ. */
        UNKNOWN
    }

    /** Sets a check ID that no fence has, so a working trigger reads the fence table and then rejects the write. */
    private static final String PREPARE =
            "SET @fencing_guard_check = 0, @@session.autocommit = 0, @@session.innodb_lock_wait_timeout = 1";

    private static final String LIMIT_TABLE_WAITS = "SET @@session.lock_wait_timeout = 1";
    private static final String RESTORE = "SET @@session.autocommit = 1, @fencing_guard_check = NULL";

    /**
     * Fails if a probe finds another user's enforcement trigger broken in the session's database. It probes one UPDATE
     * trigger for each table, and an inconclusive probe passes.
     */
    Mono<Void> verify(MonitoredSession<?> session, String description) {
        return triggers(session, MySqlTriggers.ofOthers())
                .filter(trigger -> trigger.column() != null)
                .distinct(Trigger::table)
                .concatMap(trigger -> MySqlDdlSettings.restoring(
                                session,
                                session.send(LIMIT_TABLE_WAITS)
                                        .then(probe(session, new MySqlTable("", trigger.table()), trigger)))
                        .filter(State.BROKEN::equals)
                        .flatMap(state -> Mono.error(broken(description, trigger))))
                .then();
    }

    private static FencingGuardException broken(String description, Trigger trigger) {
        String message = "the triggers of table " + excerpt(trigger.table()) + " fail every write,"
                + " because the user who enforced it is dropped or has lost a right;"
                + " call enforce again";
        return FailureReason.ENFORCED_TRIGGERS_BROKEN.attachTo(MySqlErrors.permanent(description, message, null));
    }

    /**
     * Emits the state of a table's triggers. It is WORKING, without a probe, if no other user has defined any, even if
     * the table has none. The caller must restore {@code innodb_lock_wait_timeout}.
     */
    Mono<State> stateOf(MonitoredSession<?> session, MySqlTable table) {
        return triggers(session, MySqlTriggers.ofOthers(table)).collectList().flatMap(others -> {
            if (others.isEmpty()) {
                return Mono.just(State.WORKING);
            }
            // the probe fires only the trigger for UPDATE, which says nothing about another definer
            boolean oneDefiner =
                    others.stream().map(Trigger::definer).distinct().count() == 1;
            return Flux.fromIterable(others)
                    .filter(trigger -> trigger.column() != null)
                    .next()
                    .flatMap(trigger -> probe(session, table, trigger))
                    .filter(state -> oneDefiner || state == State.BROKEN)
                    .defaultIfEmpty(State.UNKNOWN);
        });
    }

    /**
     * Fires the trigger and rolls back. An UPDATE of zero rows comes first, to prove that a privilege error in the
     * second UPDATE concerns the definer and not this user.
     */
    private Mono<State> probe(MonitoredSession<?> session, MySqlTable table, Trigger trigger) {
        String column = Objects.requireNonNull(trigger.column());
        Mono<State> fire = session.send(MySqlTriggers.touch(table, column, 1))
                .thenReturn(State.UNKNOWN)
                .onErrorReturn(errors::isUnguarded, State.WORKING)
                .onErrorReturn(errors::isDefinerError, State.BROKEN);
        return session.send(PREPARE)
                .then(session.send(MySqlTriggers.touch(table, column, 0)))
                .then(fire)
                .onErrorReturn(errors::isRejection, State.UNKNOWN)
                .delayUntil(state -> session.send(MySqlTransactionSql.ROLLBACK).then(session.send(RESTORE)))
                .doOnError(e -> session.markUnusable()); // the transaction may still be open
    }

    private static Flux<Trigger> triggers(MonitoredSession<?> session, Sql call) {
        return session.send(call).flatMapIterable(Reply::rows).map(Trigger::of);
    }

    /** Another user's trigger. The column is one that the probe may set, or null unless this is an UPDATE trigger. */
    private record Trigger(
            String table, String definer, @Nullable String column) {
        static Trigger of(List<@Nullable Object> row) {
            Object column = row.get(2);
            return new Trigger(
                    String.valueOf(row.get(0)), String.valueOf(row.get(1)), column == null ? null : column.toString());
        }
    }
}
