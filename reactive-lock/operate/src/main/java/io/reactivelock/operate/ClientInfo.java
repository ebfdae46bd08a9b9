package io.reactivelock.operate;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import reactor.util.Loggers;

/**
 * The description of a lock client, for operators. Everyone who can read the store sees it, and everyone who can write
 * to the store can forge it. Immutable and thread-safe.
 *
 * @param application the name of the application
 * @param host the name of the machine or pod
 * @param pid the id of the process
 */
public record ClientInfo(String application, String host, long pid) {
    private static final Path LINUX_HOST_NAME = Path.of("/proc/sys/kernel/hostname");

    /**
     * Creates a description. No argument may be null.
     *
     * @param application the name of the application
     * @param host the name of the machine or pod
     * @param pid the id of the process
     */
    public ClientInfo {
        Objects.requireNonNull(application, "application");
        Objects.requireNonNull(host, "host");
    }

    /**
     * Describes this process. The call asks the operating system for the host name, so make it where blocking is
     * allowed.
     *
     * @param application the name of the application
     * @return the description
     */
    public static ClientInfo ofThisProcess(String application) {
        return new ClientInfo(application, hostName(), ProcessHandle.current().pid());
    }

    /** Returns the description in words, as in {@code billing on web-4 (4021)}. */
    @Override
    public String toString() {
        return application + " on " + host + " (" + pid + ")";
    }

    private static String hostName() {
        try {
            // getLocalHost also resolves the name, which can take seconds.
            return Files.isReadable(LINUX_HOST_NAME)
                    ? Files.readString(LINUX_HOST_NAME).strip()
                    : InetAddress.getLocalHost().getHostName();
        } catch (IOException e) {
            Loggers.getLogger(ClientInfo.class).warn("the host name is unknown; pass it to the constructor", e);
            return "an unknown host";
        }
    }
}
