package io.reactivelock.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.command.terminal.CommandFailure;
import io.reactivelock.command.terminal.ExitCode;
import io.reactivelock.command.terminal.JsonLines;
import io.reactivelock.command.terminal.Terminal;
import io.reactivelock.operate.ClientInfo;
import io.reactivelock.operate.LockOperations;
import io.reactivelock.operate.Revocation;
import io.reactivelock.operate.RevokeStep;
import io.reactivelock.spi.ListedHold;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Scanner;

/** Shows the holder of a lock, asks, and revokes that grant and no later one. */
final class RevokeCommand {
    private static final Option REASON = Option.valued("--reason", "TEXT", "the reason, for other operators; required");
    private static final Option YES =
            Option.flag("--yes", "revokes without asking").or("-y");
    private static final Option FROM =
            Option.valued("--from", "HOLDER", "revokes only this holder; required if permits have several");
    private static final Option RESOURCE =
            Option.valued("--resource", "NAME", "a resource to fence off, repeatable; default: the lock name");
    private static final Option NOW =
            Option.flag("--now", "frees the lock at once, although the holder may still be running");
    private static final String FINISHED =
            "The holder has finished, and only keeps the lock. The lock is freed at once, so its job can run again.";

    static final Command COMMAND = new Command(
            "revoke",
            "NAME",
            "fences the holder off, and frees its lock",
            List.of(REASON, YES, FROM, RESOURCE, NOW),
            RevokeCommand::run);

    private RevokeCommand() {}

    /** One grant, and the entry that it belongs to. */
    private record Target(FoundLock found, ListedHold hold) {}

    private static int run(Arguments arguments, Stores stores, Terminal terminal) {
        String name = arguments.operands(1, 1, COMMAND).get(0);
        String reason = arguments
                .text(REASON)
                .orElseThrow(() -> CommandFailure.usage("a revocation needs a reason; add --reason TEXT"));
        Optional<Holder> from = arguments.text(FROM).map(Holder::parse);
        List<String> resources = arguments.has(RESOURCE) ? arguments.all(RESOURCE) : List.of(name);
        if (arguments.has(RESOURCE) && !stores.hasGuard()) {
            throw CommandFailure.usage("--resource needs a guard; set RLOCK_FENCE or --fence");
        }

        Target target = find(stores.operations(), name, from);
        Revocation revocation = Revocation.of(name, target.hold.holder(), target.hold.token(), reason)
                .by(operator())
                .resources(resources);
        if (!arguments.has(YES)) {
            confirm(target, resources, arguments, terminal);
        }

        if (arguments.has(NOW)) {
            revocation = revocation.withoutWaiting();
        }

        // A holder that meets the fence can release its lock before the take-over. That is a success too.
        boolean revoked = false;
        for (RevokeStep step : target.found.source().revoke(revocation).toIterable()) {
            revoked |= step.kind() != RevokeStep.Kind.ENDED && step.kind() != RevokeStep.Kind.CHECKED;
            print(step, arguments.has(Main.JSON), terminal);
        }
        return revoked ? ExitCode.OK : ExitCode.NO;
    }

    /** Returns the user and the host, as the log and the page show them. */
    static String operator() {
        return System.getProperty("user.name") + " on "
                + ClientInfo.ofThisProcess("rlock").host();
    }

    private static Target find(LockOperations operations, String name, Optional<Holder> from) {
        List<Target> targets = new ArrayList<>();
        for (FoundLock found : FoundLock.named(operations, name).toIterable()) {
            found.lock().holds().stream()
                    .filter(hold -> from.map(holder -> isOf(hold, holder)).orElse(true))
                    .forEach(hold -> targets.add(new Target(found, hold)));
        }
        if (targets.isEmpty()) {
            throw new CommandFailure(
                    ExitCode.NO,
                    "lock '" + name + "' is not held"
                            + from.map(holder -> " by " + holder).orElse(""));
        }
        if (targets.size() > 1) {
            throw CommandFailure.usage("'" + name + "' has " + targets.size()
                    + " holders; choose one with --from HOLDER, as rlock show prints it");
        }
        return targets.get(0);
    }

    /** Also matches the holder's stand-in, so that the same command line finishes an interrupted revocation. */
    private static boolean isOf(ListedHold hold, Holder holder) {
        ListedHold named = new ListedHold(holder, hold.permits(), hold.token(), hold.remaining(), null);
        return hold.holder().equals(holder) || hold.holder().equals(named.standIn());
    }

    private static void confirm(Target target, List<String> resources, Arguments arguments, Terminal terminal) {
        LockOperations source = target.found.source();
        LockText text = new LockText(source);
        text.details(target.found).forEach(terminal.err()::println);
        boolean fenced = target.found.isGuarded();
        for (String resource : fenced ? resources : List.<String>of()) {
            FencingToken fence = source.fence(resource).block();
            fenced &= fence != null;
            terminal.err().println(LockText.fenceLine(resource, fence));
        }
        terminal.err().println();
        boolean finished = source.hasFinished(target.hold).blockOptional().orElseThrow();
        terminal.err().println(finished ? FINISHED : plan(fenced, arguments, target.hold));
        terminal.err().print("Revoke the lock of " + text.holderOf(target.hold) + "? [y/N] ");
        terminal.err().flush();

        String answer = new Scanner(terminal.in(), UTF_8).findWithinHorizon("[^\\r\\n]*", "yes ".length());
        if (answer == null || !answer.strip().matches("(?i)y|yes")) {
            throw new CommandFailure(ExitCode.NO, "nothing was revoked; scripts confirm with --yes");
        }
    }

    private static String plan(boolean fenced, Arguments arguments, ListedHold hold) {
        String fence = fenced
                ? "The fence will reject this holder's guarded writes. "
                : "Warning: no fence stops this holder. ";
        if (arguments.has(NOW)) {
            return fence + "The lock is freed at once, so other work of this holder can overlap with the next holder.";
        }
        return fence + "The lock stays taken until its lease would have ended, about " + LockText.time(hold.remaining())
                + " from now.";
    }

    private static void print(RevokeStep step, boolean json, Terminal terminal) {
        if (json) {
            Map<String, String> fields = new LinkedHashMap<>();
            fields.put("step", step.kind().name());
            fields.put("message", step.message());
            JsonLines.print(terminal.out(), fields);
        } else if (step.kind() == RevokeStep.Kind.UNFENCED) {
            terminal.say("warning: " + step.message());
        } else {
            terminal.out().println(Terminal.safe(step.message()));
        }
    }
}
