package io.reactivelock.generated.turns;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A relay to a database that shows each request to its listeners first. A listener that waits delays the request. */
final class SlowLink implements AutoCloseable {
    private static final Pattern ADDRESS = Pattern.compile("([\\w.]+):(\\d+)/");

    private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Set<Consumer<String>> listeners = ConcurrentHashMap.newKeySet();
    private final String host;
    private final int port;

    SlowLink(String url) throws IOException {
        Matcher address = ADDRESS.matcher(url);
        if (!address.find()) {
            throw new IllegalArgumentException("the URL names no host and port");
        }
        host = address.group(1);
        port = Integer.parseInt(address.group(2));
        threads.execute(this::accept);
    }

    /** Returns a URL with the address of this relay. */
    String through(String url) {
        return ADDRESS.matcher(url).replaceFirst("127.0.0.1:" + listener.getLocalPort() + "/");
    }

    /** The listeners get the bytes of a request as text in lower case. One that throws cuts the connection. */
    Set<Consumer<String>> listeners() {
        return listeners;
    }

    private void accept() {
        try {
            while (true) {
                Socket client = listener.accept();
                Socket server = new Socket(host, port);
                threads.execute(() -> relay(client, server, true));
                threads.execute(() -> relay(server, client, false));
            }
        } catch (IOException e) {
            if (!listener.isClosed()) {
                throw new IllegalStateException("the relay has failed", e);
            }
        }
    }

    private void relay(Socket from, Socket to, boolean isRequest) {
        try (from;
                to) {
            to.setTcpNoDelay(true);
            InputStream input = from.getInputStream();
            OutputStream output = to.getOutputStream();
            byte[] buffer = new byte[16_384];
            for (int length = input.read(buffer); length > 0; length = input.read(buffer)) {
                if (isRequest && !listeners.isEmpty()) {
                    String request = new String(buffer, 0, length, ISO_8859_1).toLowerCase(Locale.ROOT);
                    listeners.forEach(each -> each.accept(request));
                }
                output.write(buffer, 0, length);
            }
        } catch (IOException | UncheckedIOException ended) {
            // One side has closed its socket, and the other one learns of that from the close above.
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
        threads.shutdown();
    }
}
