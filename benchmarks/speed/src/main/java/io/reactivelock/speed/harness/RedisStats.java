package io.reactivelock.speed.harness;

import io.lettuce.core.RedisClient;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.sync.RedisCommands;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/** The statistics that a Redis server reports. */
public final class RedisStats implements AutoCloseable {
    private static final Pattern CPU = Pattern.compile("used_cpu_(?:sys|user):([\\d.]+)");

    private final RedisClient client;
    private final StatefulRedisConnection<String, String> connection;

    /**
     * Connects to the server.
     *
     * @param redis the {@code redis://} URI of the server
     */
    public RedisStats(String redis) {
        this.client = RedisClient.create(redis);
        this.connection = client.connect();
    }

    /** Returns the seconds of CPU that a server has used. Lettuce would make this JVM's JIT compiler work again. */
    public static double cpuSeconds(String redis) {
        URI server = URI.create(redis);
        try (Socket socket = new Socket(server.getHost(), server.getPort())) {
            socket.getOutputStream().write("INFO cpu\r\nQUIT\r\n".getBytes(StandardCharsets.UTF_8));
            return sum(new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new BenchmarkException("Cannot read the CPU time of " + redis + ": " + e, e);
        }
    }

    /** Removes all keys. */
    public void flush() {
        redis().flushall();
    }

    /** Returns the synchronous API for other queries. */
    public RedisCommands<String, String> redis() {
        return connection.sync();
    }

    private static double sum(String info) {
        return CPU.matcher(info)
                .results()
                .mapToDouble(found -> Double.parseDouble(found.group(1)))
                .sum();
    }

    @Override
    public void close() {
        connection.close();
        client.shutdown();
    }
}
