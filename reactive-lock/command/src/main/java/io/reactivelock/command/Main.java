package io.reactivelock.command;

import io.reactivelock.LockException;
import io.reactivelock.command.process.Signals;
import io.reactivelock.command.terminal.CommandFailure;
import io.reactivelock.command.terminal.ExitCode;
import io.reactivelock.command.terminal.Terminal;
import io.reactivelock.fencing.FencingException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** The entry point of {@code rlock}: finds the command, runs it, and turns its failure into an exit code. */
public final class Main {
    static final Option JSON = Option.flag("--json", "prints results as JSON");
    static final Option VERBOSE =
            Option.flag("--verbose", "names the holder of a wait, and prints the drivers' warnings");

    private static final Option HELP = Option.flag("--help", "prints this help").or("-h");
    private static final Option VERSION = Option.flag("--version", "prints the version");
    private static final List<Option> GLOBAL =
            List.of(Stores.STORE, Stores.PREFIX, Stores.FENCE, JSON, VERBOSE, HELP, VERSION);
    private static final List<Command> COMMANDS = List.of(
            RunCommand.COMMAND,
            ListCommand.COMMAND,
            ShowCommand.COMMAND,
            WatchCommand.COMMAND,
            RevokeCommand.COMMAND,
            ServeCommand.COMMAND,
            InitCommand.COMMAND);

    private static final String FORMATS = """
            A URL has the form SCHEME://[USER:PASSWORD@]HOST[:PORT][/DATABASE], such as
            redis://localhost or postgresql://app@localhost/shop. See docs/rlock.md for each store.
            A TIME is a whole number with a unit, such as 500ms, 15s, 2m, 1h or 1d.
            """;

    private Main() {}

    public static void main(String[] args) {
        Signals.dieOfInterrupts();
        Terminal terminal = Terminal.ofThisProcess();
        int code = run(List.of(args), terminal, true);
        ClassArchive.buildIfAsked(code, terminal);
        Signals.repeatInterrupt(code, terminal);
        System.exit(code);
    }

    /** Runs one command line in a JVM that has other work, and returns its exit code. */
    static int run(List<String> words, Terminal terminal) {
        return run(words, terminal, false);
    }

    private static int run(List<String> words, Terminal terminal, boolean ownsLog) {
        try {
            return dispatch(words, terminal, ownsLog);
        } catch (CommandFailure e) {
            terminal.say(String.valueOf(e.getMessage()));
            return e.code();
        }
    }

    private static int dispatch(List<String> words, Terminal terminal, boolean ownsLog) {
        // A name that this JVM could not decode would be another lock than on a machine that can.
        if (words.stream().anyMatch(word -> word.indexOf(0xfffd) >= 0)) {
            throw CommandFailure.usage("an argument is not UTF-8, or this machine lacks the locale C.UTF-8");
        }
        Arguments global = new Arguments(words, GLOBAL, true);
        List<String> rest = global.operands();
        if (global.has(VERSION)) {
            return printVersion(terminal.out());
        }
        if (rest.isEmpty()) {
            printHelp(global.has(HELP) ? terminal.out() : terminal.err());
            return global.has(HELP) ? ExitCode.OK : ExitCode.USAGE;
        }
        Command command = find(rest.get(0));
        List<String> others = new ArrayList<>(words);
        others.remove(words.size() - rest.size());
        List<Option> known =
                Stream.concat(command.options().stream(), GLOBAL.stream()).toList();
        // The words after the first operand of "run" belong to its program.
        Arguments arguments = new Arguments(others, known, command.equals(RunCommand.COMMAND));
        if (arguments.has(VERSION)) {
            return printVersion(terminal.out());
        }
        if (arguments.has(HELP)) {
            terminal.out().println("usage: rlock " + command.name() + " [options] " + command.operands());
            terminal.out().println(command.summary() + "\n");
            known.forEach(option -> terminal.out().println(option.helpLine()));
            terminal.out().print("\n" + FORMATS);
            return ExitCode.OK;
        }
        Stores stores = new Stores(arguments, terminal.environment());
        if (ownsLog) {
            LogHandler.install(terminal, stores, arguments.has(VERBOSE));
        }
        return execute(command, arguments, stores, terminal);
    }

    private static Command find(String name) {
        List<String> names = COMMANDS.stream().map(Command::name).toList();
        if (!names.contains(name)) {
            // The word is not quoted: it can be a URL with a password, whose option was forgotten.
            throw CommandFailure.usage("the command must be one of " + String.join(", ", names) + "; see rlock --help");
        }
        return COMMANDS.get(names.indexOf(name));
    }

    private static int execute(Command command, Arguments arguments, Stores stores, Terminal terminal) {
        try {
            return command.action().run(arguments, stores, terminal);
        } catch (CommandFailure e) {
            throw e;
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(stores.describe(e));
        } catch (LockException | FencingException e) {
            throw new CommandFailure(ExitCode.UNAVAILABLE, stores.describe(e));
        } catch (RuntimeException e) {
            throw new CommandFailure(ExitCode.INTERNAL, e.getClass().getName() + ": " + stores.describe(e));
        } finally {
            stores.close(terminal);
        }
    }

    private static int printVersion(PrintStream out) {
        String version = Main.class.getPackage().getImplementationVersion();
        out.println("rlock " + Objects.requireNonNullElse(version, "(not packaged)"));
        return ExitCode.OK;
    }

    private static void printHelp(PrintStream out) {
        out.println("usage: rlock [options] COMMAND [options] [operands]\n");
        for (Command command : COMMANDS) {
            out.println("  " + command.name() + " ".repeat(8 - command.name().length()) + command.summary());
        }
        out.println();
        GLOBAL.forEach(option -> out.println(option.helpLine()));
        out.println("\n" + FORMATS);
        out.println("""
                Examples:
                  export RLOCK_STORE=redis://localhost:6379
                  rlock run --wait 30s job:backup ./backup.sh
                  rlock ls job:

                rlock COMMAND --help lists the options of a command.""");
    }
}
