package io.reactivelock.quarkustests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/** A packaged application in its own JVM, with a payment service that replies only when the test says so. */
final class ShopProcess implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final String HOST = "127.0.0.1";

    private final BlockingQueue<HttpExchange> payments = new LinkedBlockingQueue<>();
    private final HttpServer paymentService;
    private final QuarkusApplication shop;

    ShopProcess(String application, Map<String, String> settings) throws IOException {
        paymentService = HttpServer.create(new InetSocketAddress(HOST, 0), 0);
        paymentService.createContext("/", payments::add);
        paymentService.start();
        Map<String, String> all = new HashMap<>(settings);
        all.put("shop.payment-port", String.valueOf(paymentService.getAddress().getPort()));
        shop = new QuarkusApplication(application, all);
    }

    void awaitStartup() {
        assertThat(shop.awaitStartup().isRunning()).as(shop::log).isTrue();
    }

    /** Sends a request to {@code Checkout}, and does not wait for the response. */
    Sale request(String method, String sku) throws IOException {
        Socket socket = new Socket(HOST, shop.port);
        socket.setSoTimeout((int) TIMEOUT.toMillis());
        String request = "POST /checkout/" + method + "/" + sku + " HTTP/1.1\r\nHost: " + HOST
                + "\r\nContent-Length: 0\r\n\r\n";
        socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
        return new Sale(socket);
    }

    /** Returns a sale that has read its item. Like a client, it retries while the lock or the fence is unavailable. */
    Sale begin(String method, String sku) throws IOException {
        long start = System.nanoTime();
        Sale sale = request(method, sku);
        while (!sale.awaitRead()) {
            assertThat(sale.status()).as("see %s", shop.logFile).isIn(409, 503);
            assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(TIMEOUT);
            sale = request(method, sku);
        }
        return sale;
    }

    void signal(String name) throws IOException, InterruptedException {
        assertThat(new ProcessBuilder("sh", "-c", "kill -" + name + " " + shop.process.pid()).start().waitFor()).isZero();
    }

    @Override
    public void close() {
        shop.close();
        paymentService.stop(0);
    }

    /** One request. A process has at most one sale at a time that has not reached its payment. */
    final class Sale {
        private final Socket socket;
        private HttpExchange payment;

        private Sale(Socket socket) {
            this.socket = socket;
        }

        /** Returns true once the sale holds the lock and has read its item, or false if it fails before that. */
        boolean awaitRead() {
            await("a payment or a response; see " + shop.logFile).atMost(TIMEOUT).until(() -> !payments.isEmpty() || socket.getInputStream().available() > 0);
            payment = payments.poll();
            return payment != null;
        }

        /** Lets the sale continue with its write. */
        Sale pay() throws IOException {
            payment.getResponseHeaders().set("Connection", "close");
            payment.sendResponseHeaders(204, -1);
            payment.close();
            return this;
        }

        int status() throws IOException {
            try (var response = new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII))) {
                return Integer.parseInt(response.readLine().split(" ")[1]);
            }
        }

        void disconnect() throws IOException {
            socket.close();
        }
    }
}
