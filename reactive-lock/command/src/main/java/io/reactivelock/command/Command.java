package io.reactivelock.command;

import io.reactivelock.command.terminal.CommandFailure;
import io.reactivelock.command.terminal.ExitCode;
import io.reactivelock.command.terminal.Terminal;
import java.util.List;

/**
 * One command of {@code rlock}. {@link Main} parses its options, prints its help and reports its failures.
 *
 * @param operands as the help shows them, such as {@code [PREFIX]}
 * @param summary one line for the list of commands
 */
record Command(String name, String operands, String summary, List<Option> options, Action action) {
    @FunctionalInterface
    interface Action {
        /**
         * Runs the command, and returns its exit code. A {@link CommandFailure} has its own code, an {@link
         * IllegalArgumentException} is a usage error, and a failure of the store or guard is {@link
         * ExitCode#UNAVAILABLE}.
         *
         * @param stores opens the store and the guard on first use; the caller closes them
         */
        int run(Arguments arguments, Stores stores, Terminal terminal);
    }
}
