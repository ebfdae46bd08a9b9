import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import java.io.IOException;

/** Runs a command with the addresses of embedded servers in {@code REDIS_URL} and {@code DB_URL}. */
final class WithServers {
    public static void main(String[] command) throws IOException, InterruptedException {
        int status;
        try (RedisServer redis = RedisServer.start();
                PostgresServer postgres = PostgresServer.start()) {
            ProcessBuilder process = new ProcessBuilder(command).inheritIO();
            process.environment().put("REDIS_URL", redis.uri());
            process.environment().put("DB_URL", postgres.r2dbcUrl());
            status = process.start().waitFor();
        }
        System.exit(status);
    }
}
