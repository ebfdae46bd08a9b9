package io.reactivelock.command;

import io.reactivelock.LockRequest;
import io.reactivelock.command.process.Program;
import io.reactivelock.command.terminal.CommandFailure;
import io.reactivelock.command.terminal.ExitCode;
import io.reactivelock.command.terminal.TimeText;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The checked options of {@code rlock run}.
 *
 * @param tryOnce whether a held lock ends the command at once
 * @param waitsForever whether the request is repeated after its wait time
 * @param endsLeftovers whether the program's exit ends its other processes
 * @param grace the time between TERM and KILL
 * @param max the longest time of the program, or null
 */
record RunOptions(
        LockRequest request,
        Program program,
        boolean tryOnce,
        boolean waitsForever,
        boolean leader,
        boolean endsLeftovers,
        boolean verbose,
        int busyCode,
        Duration grace,
        @Nullable Duration max) {

    /** KILL is sent this long before the lease's validity ends, so that the processes have time to die. */
    static final Duration TIME_TO_DIE = Duration.ofMillis(300);

    private static final Option NO_WAIT =
            Option.flag("--no-wait", "gives up at once if the lock is held").or("-n");
    private static final Option WAIT = Option.valued("--wait", "TIME", "gives up after this time; default: never")
            .or("-w");
    private static final Option BUSY_CODE = Option.valued(
                    "--busy-code", "N", "the exit code after giving up; default: 75")
            .or("-E");
    private static final Option LEASE =
            Option.valued("--lease", "TIME", "how long others wait after a crash; default: 15s");
    private static final Option GRACE = Option.valued("--grace", "TIME", "the time between TERM and KILL; default: 5s");
    private static final Option KEEP =
            Option.valued("--keep", "TIME", "keeps the lock this long, even if the program ends sooner");
    private static final Option MAX = Option.valued("--max", "TIME", "ends the program after this time");
    private static final Option PERMITS =
            Option.valued("--permits", "N/LIMIT", "takes N of LIMIT permits instead of the lock");
    private static final Option LEADER =
            Option.flag("--leader", "after a loss, waits for the lock and starts the program again");
    private static final Option END_LEFTOVERS =
            Option.flag("--end-leftovers", "ends the processes that outlive the program, such as daemons");

    static final List<Option> ALL =
            List.of(NO_WAIT, WAIT, BUSY_CODE, LEASE, GRACE, KEEP, MAX, PERMITS, LEADER, END_LEFTOVERS);

    private static final Duration DEFAULT_LEASE = Duration.ofSeconds(15);
    private static final Duration SHORTEST_LEASE = Duration.ofSeconds(2);
    private static final Duration DEFAULT_GRACE = Duration.ofSeconds(5);

    /** Only a renewal notices a revocation, and a fenced one starts the next holder at once. */
    private static final Duration LONGEST_RENEWAL_INTERVAL = Duration.ofSeconds(5);

    private static final Duration REPLY_TIME = Duration.ofSeconds(30);
    private static final Duration LONGEST_WAIT = Duration.ofDays(365);
    private static final Pattern SHARE = Pattern.compile("([0-9]{1,9})/([0-9]{1,9})");

    /** The operands are the lock name, an optional {@code --}, the program and its arguments. */
    static RunOptions parse(Arguments arguments, List<String> operands) {
        if (List.of(NO_WAIT, WAIT, LEADER).stream().filter(arguments::has).count() > 1) {
            throw CommandFailure.usage("--no-wait, --wait and --leader exclude each other");
        }
        boolean tryOnce = arguments.has(NO_WAIT);
        Optional<Duration> wait = arguments.duration(WAIT);
        LockRequest request = withLease(LockRequest.of(operands.get(0)), arguments)
                .waitTime(wait.orElse(tryOnce ? REPLY_TIME : LONGEST_WAIT));
        Duration grace = grace(arguments, request.leaseTime());
        // Two renewals can fail before the program gets TERM.
        Duration usable =
                request.leaseTime().minus(request.driftMargin()).minus(grace).minus(TIME_TO_DIE);
        Duration interval = Collections.min(List.of(usable.dividedBy(3), LONGEST_RENEWAL_INTERVAL));
        return new RunOptions(
                withPermits(request.renewalInterval(interval), arguments),
                program(operands.subList(operands.get(1).equals("--") ? 2 : 1, operands.size())),
                tryOnce,
                !tryOnce && wait.isEmpty(),
                arguments.has(LEADER),
                arguments.has(END_LEFTOVERS),
                arguments.has(Main.VERBOSE),
                arguments.number(BUSY_CODE, 0, 255).orElse(ExitCode.BUSY),
                grace,
                arguments.duration(MAX).orElse(null));
    }

    private static LockRequest withLease(LockRequest request, Arguments arguments) {
        Optional<Duration> keep = arguments.duration(KEEP);
        Duration lease = arguments
                .duration(LEASE)
                .or(() -> keep.filter(time -> time.compareTo(DEFAULT_LEASE) > 0))
                .orElse(DEFAULT_LEASE);
        if (lease.compareTo(SHORTEST_LEASE) < 0) {
            throw CommandFailure.usage("--lease must be at least 2s, but was " + TimeText.of(lease));
        }
        if (keep.isPresent() && keep.get().compareTo(lease) > 0) {
            throw CommandFailure.usage(
                    "--keep must be at most --lease (" + TimeText.of(lease) + "), but was " + TimeText.of(keep.get()));
        }
        LockRequest leased = request.leaseTime(lease);
        return keep.map(leased::holdAtLeast).orElse(leased);
    }

    private static Duration grace(Arguments arguments, Duration lease) {
        Duration third = lease.dividedBy(3);
        Duration grace = arguments.duration(GRACE).orElse(third.compareTo(DEFAULT_GRACE) < 0 ? third : DEFAULT_GRACE);
        if (grace.compareTo(lease.dividedBy(2)) > 0) {
            throw CommandFailure.usage("--grace must be at most half of --lease (" + TimeText.of(lease) + "), but was "
                    + TimeText.of(grace));
        }
        return grace;
    }

    private static LockRequest withPermits(LockRequest request, Arguments arguments) {
        Optional<String> text = arguments.text(PERMITS);
        if (text.isEmpty()) {
            return request;
        }
        Matcher share = SHARE.matcher(text.get());
        if (!share.matches()) {
            throw CommandFailure.usage("--permits must be N/LIMIT, such as 1/4, but was '" + text.get() + "'");
        }
        LockRequest permits = request.permits(Integer.parseInt(share.group(1)), Integer.parseInt(share.group(2)));
        if (permits.isShared()
                && arguments.text(Stores.FENCE).filter(url -> !url.isEmpty()).isPresent()) {
            throw CommandFailure.usage("--fence needs a lock or all permits: a fence would reject the other holders");
        }
        return permits;
    }

    private static Program program(List<String> words) {
        if (words.isEmpty() || words.get(0).isEmpty() || words.get(0).startsWith("-")) {
            throw CommandFailure.usage(
                    "a program must follow the lock name; the options of rlock come before the name");
        }
        return new Program(List.copyOf(words));
    }
}
