package io.reactivelock.command;

import io.reactivelock.command.terminal.JsonLines;
import io.reactivelock.operate.LockOperations;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import java.io.PrintStream;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Prints how the locks differ from the previous look. A renewal is no change. */
final class LockChanges {
    private final LockOperations operations;
    private final boolean json;
    private final PrintStream out;
    private final Map<FoundLock.Key, FoundLock> known = new LinkedHashMap<>();

    LockChanges(LockOperations operations, boolean json, PrintStream out) {
        this.operations = operations;
        this.json = json;
        this.out = out;
    }

    void print(Map<FoundLock.Key, FoundLock> locks) {
        LockText text = new LockText(operations);
        for (FoundLock before : List.copyOf(known.values())) {
            if (!locks.containsKey(before.key())) {
                // A pass can miss a lock that changes hands, so only a look-up shows that the lock is free.
                ListedLock free =
                        new ListedLock(before.lock().name(), before.lock().limit(), List.of(), 0, List.of());
                ListedLock now =
                        before.source().inspect(free.name()).blockOptional().orElse(free);
                update(new FoundLock(before.source(), before.isPermits(), now), text);
            }
        }
        locks.values().forEach(found -> update(found, text));
    }

    private void update(FoundLock found, LockText text) {
        FoundLock before = known.get(found.key());
        if (before != null
                && grants(before).equals(grants(found))
                && before.lock().waiting() == found.lock().waiting()) {
            return;
        }
        boolean held = !found.lock().holds().isEmpty();
        if (json) {
            JsonLines.print(out, text.fields(found));
        } else {
            String token = held && !found.isPermits()
                    ? ", token " + found.lock().holds().get(0).token()
                    : "";
            String queue = found.lock().waiting() > 0 ? ", " + found.lock().waiting() + " waiting" : "";
            out.println(found.title() + "  " + (held ? "held: " + text.holdersOf(found) : "free") + token + queue);
        }
        if (held || found.lock().waiting() > 0) {
            known.put(found.key(), found);
        } else {
            known.remove(found.key());
        }
    }

    private static Set<String> grants(FoundLock found) {
        return found.lock().holds().stream().map(LockChanges::grant).collect(Collectors.toSet());
    }

    private static String grant(ListedHold hold) {
        return hold.token() + "@" + hold.holder();
    }
}
