package io.reactivelock.command;

import io.reactivelock.command.terminal.CommandFailure;
import io.reactivelock.command.terminal.ExitCode;
import io.reactivelock.command.terminal.Terminal;
import io.reactivelock.operate.page.LockPage;
import io.reactivelock.operate.page.LockPageServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Serves the web page until a signal ends the process. */
final class ServeCommand {
    private static final String DEFAULT_ADDRESS = "127.0.0.1:8410";
    private static final Option LISTEN =
            Option.valued("--listen", "HOST:PORT", "the address; port 0 takes a free one; default: " + DEFAULT_ADDRESS);
    private static final Option ALLOW_REVOKE =
            Option.flag("--allow-revoke", "lets a browser with the printed key free locks");
    private static final Option ALLOW_HOST =
            Option.valued("--allow-host", "NAME", "a name under which a proxy serves the page, repeatable");
    private static final Pattern HOST_AND_PORT = Pattern.compile("(\\[[0-9a-fA-F:.]+]|[^:\\[\\]]+):([0-9]{1,5})");

    static final Command COMMAND = new Command(
            "serve",
            "",
            "serves a web page with all locks, and prints its address",
            List.of(LISTEN, ALLOW_REVOKE, ALLOW_HOST),
            ServeCommand::run);

    private ServeCommand() {}

    private static int run(Arguments arguments, Stores stores, Terminal terminal) {
        arguments.operands(0, 0, COMMAND);
        InetSocketAddress address = address(arguments.text(LISTEN).orElse(DEFAULT_ADDRESS));
        LockPage page = LockPage.create(stores.operations(), stores.address().toString());
        List<String> hosts = arguments.all(ALLOW_HOST);
        stores.ping();
        try (LockPageServer server = arguments.has(ALLOW_REVOKE)
                ? LockPageServer.startRevoking(page, address, RevokeCommand.operator(), hosts)
                : LockPageServer.start(page, address, hosts)) {
            if (!address.getAddress().isLoopbackAddress()) {
                terminal.say("warning: the page has no login and no TLS; every client of this port can read it");
            }
            terminal.out().println(server.uri());
            new CountDownLatch(1).await();
        } catch (IOException e) {
            throw new CommandFailure(ExitCode.UNAVAILABLE, "cannot listen on " + address + ": " + e.getMessage());
        } catch (InterruptedException e) {
            // The flag stays cleared, so that the caller can wait for the connections to close.
            terminal.say("the server has stopped");
        }
        return ExitCode.OK;
    }

    private static InetSocketAddress address(String text) {
        Matcher parts = HOST_AND_PORT.matcher(text);
        if (!parts.matches()) {
            throw CommandFailure.usage(
                    "--listen must be HOST:PORT, such as " + DEFAULT_ADDRESS + ", but was '" + text + "'");
        }
        return new InetSocketAddress(parts.group(1), Integer.parseInt(parts.group(2)));
    }
}
