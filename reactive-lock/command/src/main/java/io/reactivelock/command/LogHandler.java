package io.reactivelock.command;

import io.reactivelock.command.terminal.Terminal;
import java.util.logging.ConsoleHandler;
import java.util.logging.Level;
import java.util.logging.LogManager;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/** Prints each warning of the library as one message of {@code rlock}, without passwords. */
final class LogHandler extends ConsoleHandler {
    private final Terminal terminal;
    private final Stores stores;
    private final boolean withDrivers;

    private LogHandler(Terminal terminal, Stores stores, boolean withDrivers) {
        this.terminal = terminal;
        this.stores = stores;
        this.withDrivers = withDrivers;
    }

    /** @param withDrivers whether to print the drivers' warnings too, which report each attempt to reconnect */
    static void install(Terminal terminal, Stores stores, boolean withDrivers) {
        LogManager.getLogManager().reset();
        Logger root = Logger.getLogger("");
        root.setLevel(Level.WARNING);
        root.addHandler(new LogHandler(terminal, stores, withDrivers));
    }

    @Override
    public void publish(LogRecord record) {
        if (withDrivers || String.valueOf(record.getLoggerName()).startsWith("io.reactivelock.")) {
            String message = stores.hideSecrets(String.valueOf(getFormatter().formatMessage(record)));
            Throwable cause = record.getThrown();
            terminal.say("warning: " + message + (cause == null ? "" : ": " + stores.describe(cause)));
        }
    }
}
