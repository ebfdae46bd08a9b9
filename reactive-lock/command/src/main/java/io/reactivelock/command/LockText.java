package io.reactivelock.command;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.command.terminal.Terminal;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.operate.ClientInfo;
import io.reactivelock.operate.LockOperations;
import io.reactivelock.recipes.JobRun;
import io.reactivelock.recipes.internal.JobState;
import io.reactivelock.shared.internal.Shares;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedWaiter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Describes locks for a terminal and as JSON. Looks each client up once. */
final class LockText {
    private final LockOperations operations;
    private final Map<Long, Optional<ClientInfo>> clients = new HashMap<>();

    LockText(LockOperations operations) {
        this.operations = operations;
    }

    /** Returns the client of a holder or waiter in words, or else the holder's id. */
    static String nameOf(Holder holder, Optional<ClientInfo> client) {
        return client.map(info -> Terminal.safe(info.toString())).orElseGet(holder::toString);
    }

    String holderOf(ListedHold hold) {
        return hold.isRevoked() ? "(revoked)" : nameOf(hold.holder());
    }

    private String nameOf(Holder holder) {
        return nameOf(holder, client(holder));
    }

    /** Returns all holders in a few words. */
    String holdersOf(FoundLock found) {
        List<ListedHold> holds = found.lock().holds();
        if (found.isPermits()) {
            return Shares.describe(found.lock());
        }
        return holds.isEmpty() ? "-" : holderOf(holds.get(0));
    }

    List<String> details(FoundLock found) {
        ListedLock lock = found.lock();
        List<String> lines = new ArrayList<>();
        lines.add(field(found.isPermits() ? "permits" : "lock", Terminal.safe(lock.name())));
        for (ListedHold hold : lock.holds()) {
            lines.add(field("held by", holderOf(hold)));
            lines.add(field("  holder", hold.holder().toString()));
            if (found.isPermits()) {
                lines.add(field("  permits", Shares.describe(hold.permits(), lock.limit())));
            }
            lines.add(field("  for", time(hold.heldFor())));
            lines.add(field("  lease", "ends within " + time(hold.remaining()) + " unless it is renewed"));
            lines.add(field("  token", Long.toString(hold.token())));
        }
        lines.add(field("waiting", Long.toString(lock.waiting())));
        for (ListedWaiter waiter : lock.firstWaiters()) {
            String who = nameOf(waiter.holder());
            lines.add(field("", waiter.waitedFor() == null ? who : who + ", for " + time(waiter.waitedFor())));
        }
        return lines;
    }

    static String fenceLine(String resource, @Nullable FencingToken fence) {
        String state = fence == null
                ? "none"
                : fence.value() + (fence.holder().equals(FencingGuard.NOBODY) ? ", revoked" : "");
        return field("fence", state + " (" + Terminal.safe(resource) + ")");
    }

    static List<String> runLines(JobState job) {
        JobRun run = job.lastRun();
        String end = run.duration() == null ? " (still running, or killed)" : " after " + time(run.duration());
        return List.of(
                field("last run", run.outcome() + end),
                field("  started", run.started().toString()),
                field("  on", Terminal.safe(run.instance())),
                field("  attempt", job.attempt() + outlook(job)));
    }

    private static String outlook(JobState job) {
        if (job.nextAttempt() != null) {
            return (job.lastRun().duration() == null ? "; unless it completes, its" : "; its")
                    + " period is repeated from " + job.nextAttempt() + ", until the next one begins";
        }
        return job.lastRun().outcome() == JobRun.Outcome.SUCCEEDED ? "" : ", the last one; its period is not repeated";
    }

    static Map<String, @Nullable Object> runFields(JobState job) {
        JobRun run = job.lastRun();
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("instance", run.instance());
        fields.put("started", run.started().toString());
        fields.put("outcome", run.outcome().name());
        fields.put("durationMillis", millis(run.duration()));
        fields.put("attempt", job.attempt());
        fields.put("nextAttempt", Objects.toString(job.nextAttempt(), null));
        return fields;
    }

    /** Returns the fields for JSON. Tokens are strings, because many parsers round numbers above 2^53. */
    Map<String, @Nullable Object> fields(FoundLock found) {
        ListedLock lock = found.lock();
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("name", lock.name());
        fields.put("kind", found.isPermits() ? "permits" : "lock");
        fields.put("limit", lock.limit());
        fields.put("holds", lock.holds().stream().map(this::fields).toList());
        fields.put("waiting", lock.waiting());
        fields.put(
                "firstWaiters", lock.firstWaiters().stream().map(this::fields).toList());
        return fields;
    }

    private Map<String, @Nullable Object> fields(ListedHold hold) {
        Map<String, @Nullable Object> fields = identity(hold.holder());
        fields.put("revoked", hold.isRevoked());
        fields.put("permits", hold.permits());
        fields.put("token", Long.toString(hold.token()));
        fields.put("heldForMillis", millis(hold.heldFor()));
        fields.put("remainingMillis", millis(hold.remaining()));
        return fields;
    }

    private Map<String, @Nullable Object> fields(ListedWaiter waiter) {
        Map<String, @Nullable Object> fields = identity(waiter.holder());
        fields.put("waitedForMillis", millis(waiter.waitedFor()));
        return fields;
    }

    private Map<String, @Nullable Object> identity(Holder holder) {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("holder", holder.toString());
        fields.put("client", client(holder).map(Object::toString).orElse(null));
        return fields;
    }

    private Optional<ClientInfo> client(Holder holder) {
        return clients.computeIfAbsent(
                holder.client(), id -> operations.client(holder).blockOptional());
    }

    private static @Nullable Long millis(@Nullable Duration time) {
        return time == null ? null : time.toMillis();
    }

    private static String field(String name, String value) {
        return name + " ".repeat(11 - name.length()) + value;
    }

    /** Returns a time in its largest useful unit. */
    static String time(@Nullable Duration time) {
        if (time == null) {
            return "unknown";
        }
        long seconds = time.plusMillis(999).toSeconds();
        if (seconds < 120) {
            return seconds + " s";
        }
        return time.toHours() < 2 ? seconds / 60 + " min" : time.toHours() + " h";
    }
}
