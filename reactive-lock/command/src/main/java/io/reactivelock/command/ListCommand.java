package io.reactivelock.command;

import io.reactivelock.command.terminal.ExitCode;
import io.reactivelock.command.terminal.JsonLines;
import io.reactivelock.command.terminal.Terminal;
import io.reactivelock.operate.LockOperations;
import io.reactivelock.spi.ListedHold;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;

/** Lists the locks that need attention first. It keeps only the rows to print, however many locks the store has. */
final class ListCommand {
    private static final Option WAITING = Option.flag("--waiting", "lists only locks with a queue");
    private static final Option LONGER = Option.valued("--longer-than", "TIME", "lists only locks held this long");
    private static final Option LIMIT = Option.valued("--limit", "N", "the number of rows; default: 50");
    private static final int DEFAULT_LIMIT = 50;
    private static final int MAX_LIMIT = 100_000;

    /** A longer cell shifts only its own row. It stays whole, because other commands need the name. */
    private static final int WIDEST_COLUMN = 48;

    private static final Comparator<FoundLock> URGENCY = Comparator.<FoundLock>comparingLong(
                    found -> -found.lock().waiting())
            .thenComparing(found -> found.heldFor().orElse(Duration.ZERO), Comparator.reverseOrder())
            .thenComparing(found -> found.lock().name())
            .thenComparing(FoundLock::isPermits);

    static final Command COMMAND = new Command(
            "ls",
            "[PREFIX]",
            "lists held locks: the longest queues first, then the oldest grants",
            List.of(WAITING, LONGER, LIMIT),
            ListCommand::run);

    private ListCommand() {}

    private static int run(Arguments arguments, Stores stores, Terminal terminal) {
        String prefix = arguments.operands(0, 1, COMMAND).stream().findFirst().orElse("");
        int limit = arguments.number(LIMIT, 1, MAX_LIMIT).orElse(DEFAULT_LIMIT);
        Optional<Duration> least = arguments.duration(LONGER);
        LockOperations operations = LockOperations.create(stores.awaitBackend());

        TreeSet<FoundLock> rows = new TreeSet<>(URGENCY);
        Map<FoundLock.Key, FoundLock> kept = new HashMap<>();
        long omitted = 0;
        long ageless = 0;
        for (FoundLock found : FoundLock.startingWith(operations, prefix).toIterable()) {
            if (arguments.has(WAITING) && found.lock().waiting() == 0) {
                continue;
            }
            if (least.isPresent() && found.heldFor().isEmpty()) {
                ageless++;
            } else if (isOldEnough(found, least) && kept.putIfAbsent(found.key(), found) == null) {
                rows.add(found);
                if (rows.size() > limit) {
                    FoundLock last = rows.last();
                    rows.remove(last);
                    kept.remove(last.key());
                    omitted++;
                }
            }
        }

        LockText text = new LockText(operations);
        if (arguments.has(Main.JSON)) {
            rows.forEach(found -> JsonLines.print(terminal.out(), text.fields(found)));
        } else {
            printTable(terminal.out(), rows, text);
        }
        if (omitted > 0) {
            terminal.say("about " + omitted + " more; raise --limit or give a prefix");
        }
        if (ageless > 0) {
            terminal.say(ageless + " not shown, because the store does not know their age");
        }
        return ExitCode.OK;
    }

    private static boolean isOldEnough(FoundLock found, Optional<Duration> least) {
        return found.heldFor().orElse(Duration.ZERO).compareTo(least.orElse(Duration.ZERO)) >= 0;
    }

    private static void printTable(PrintStream out, Collection<FoundLock> locks, LockText text) {
        List<List<String>> rows = new ArrayList<>();
        rows.add(List.of("LOCK", "HELD BY", "FOR", "LEASE", "WAITING"));
        for (FoundLock found : locks) {
            Optional<Duration> lease =
                    found.lock().holds().stream().map(ListedHold::remaining).min(Comparator.naturalOrder());
            rows.add(List.of(
                    found.title(),
                    text.holdersOf(found),
                    found.heldFor().map(LockText::time).orElse("-"),
                    lease.map(LockText::time).orElse("-"),
                    Long.toString(found.lock().waiting())));
        }
        int[] widths = new int[rows.get(0).size()];
        for (List<String> row : rows) {
            for (int i = 0; i < widths.length; i++) {
                if (row.get(i).length() <= WIDEST_COLUMN) {
                    widths[i] = Math.max(widths[i], row.get(i).length());
                }
            }
        }
        for (List<String> row : rows) {
            StringBuilder line = new StringBuilder();
            for (int i = 0; i < widths.length; i++) {
                line.append(row.get(i))
                        .append(" "
                                .repeat(2 + Math.max(0, widths[i] - row.get(i).length())));
            }
            out.println(line.toString().stripTrailing());
        }
    }
}
