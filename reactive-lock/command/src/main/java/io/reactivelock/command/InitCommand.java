package io.reactivelock.command;

import io.reactivelock.command.terminal.ExitCode;
import io.reactivelock.command.terminal.Terminal;
import java.util.List;

/** Creates the tables of a database. No other command does, so that a job's user needs no right to change a schema. */
final class InitCommand {
    static final Command COMMAND = new Command(
            "init",
            "",
            "creates or upgrades the tables in an SQL database, and checks that the store replies",
            List.of(),
            InitCommand::run);

    private InitCommand() {}

    private static int run(Arguments arguments, Stores stores, Terminal terminal) {
        arguments.operands(0, 0, COMMAND);
        stores.createSchemas();
        stores.ping();
        terminal.say(stores.address() + (stores.hasGuard() ? " and the guard are ready" : " is ready"));
        return ExitCode.OK;
    }
}
