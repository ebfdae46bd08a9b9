package shop;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.Callable;

/** A second address of a database, which refuses connections until the outage ends. */
public final class Outage {
    private final Database database;

    /** Reserves the port without listening on it. */
    private final Socket reservation = new Socket();

    public Outage(Database database) throws IOException {
        this.database = database;
        reservation.bind(new InetSocketAddress("127.0.0.1", 0));
    }

    /** Returns the URL without {@code jdbc:} or {@code r2dbc:}. */
    public String address() {
        return "postgresql://127.0.0.1:" + reservation.getLocalPort() + "/" + database.name;
    }

    /** Forwards connections to the database from now on, until the JVM exits. */
    public void end() throws IOException {
        int port = reservation.getLocalPort();
        reservation.close();
        ServerSocket server = new ServerSocket(port, 0, InetAddress.getByName("127.0.0.1"));
        inBackground(() -> {
            while (true) {
                Socket client = server.accept();
                Socket target = new Socket(Database.HOST, Database.PORT);
                inBackground(() -> forward(client, target));
                inBackground(() -> forward(target, client));
            }
        });
    }

    private static long forward(Socket from, Socket to) throws IOException {
        try (to) {
            to.setTcpNoDelay(true);
            return from.getInputStream().transferTo(to.getOutputStream());
        }
    }

    private static void inBackground(Callable<?> task) {
        Thread.startVirtualThread(() -> {
            try {
                task.call();
            } catch (Exception e) {
                System.out.println("The relay has stopped forwarding: " + e);
            }
        });
    }
}
