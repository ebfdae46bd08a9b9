package io.reactivelock.network;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** A network namespace with one link to the run's bridge. It ends with the run's own namespace of processes. */
final class Host {

    private final String name;
    private final String address;
    private final Path logs;
    private final long pid;

    Host(String name, String address, Path logs) {
        this.name = name;
        this.address = address;
        this.logs = logs;
        this.pid = start(new ProcessBuilder("unshare", "--net", "sleep", "infinity"))
                .pid();
        Commands.await("the namespace of " + name, this::hasOwnNetwork);
        Commands.run(words("ip link add name " + link() + " master br0 up type veth peer name eth0 netns " + pid));
        run(words("ip address add " + address + "/24 dev eth0"));
        // As on a wire, a packet has one segment, so that a loss hits only a part of a long request.
        run(words("ip link set eth0 gso_max_segs 1 up"));
        run(words("ip link set lo up"));
    }

    static List<String> words(String command) {
        return List.of(command.split(" ", -1));
    }

    private boolean hasOwnNetwork() {
        try {
            return !Files.readSymbolicLink(Path.of("/proc/" + pid + "/ns/net"))
                    .equals(Files.readSymbolicLink(Path.of("/proc/self/ns/net")));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    String address() {
        return address;
    }

    /** Returns the name of this host's port on the bridge. */
    String link() {
        return "to-" + name;
    }

    String run(List<String> command) {
        return Commands.run(inside(command));
    }

    /** Starts a server, whose output goes to a log. */
    Process serve(String server, List<String> command) {
        return start(new ProcessBuilder(inside(command))
                .redirectErrorStream(true)
                .redirectOutput(Redirect.appendTo(log(server).toFile())));
    }

    /** Starts a program that takes orders and answers them. */
    Process talkTo(String program, List<String> command) {
        return start(
                new ProcessBuilder(inside(command)).redirectError(log(program).toFile()));
    }

    Path log(String program) {
        return logs.resolve(program + "-" + name + ".log");
    }

    /** Returns the local ports of this host's open connections. */
    List<String> openPorts() {
        return run(words("ss -Htn state established"))
                .lines()
                .map(line -> line.strip().split("\\s+", -1)[2])
                .map(local -> local.substring(local.lastIndexOf(':') + 1))
                .distinct()
                .toList();
    }

    private List<String> inside(List<String> command) {
        return Stream.concat(Stream.of("nsenter", "--net=/proc/" + pid + "/ns/net"), command.stream())
                .toList();
    }

    private static Process start(ProcessBuilder builder) {
        try {
            return builder.start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public String toString() {
        return name;
    }
}
