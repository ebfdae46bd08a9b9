package io.reactivelock.spring.example;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("nightly")
@Timeout(value = 15, unit = TimeUnit.MINUTES) // three JVMs, on a busy machine
@DisplayName("./demo --web")
class WebDemoTest {
    private final ByteArrayOutputStream output = new ByteArrayOutputStream();

    @Test
    @DisplayName("--load: sells exactly the stock, although one of two instances pauses in the middle of a sale")
    void sellsExactlyTheStockDespiteAPause() {
        int exitCode = WebDemo.run(
                new PrintStream(output, true, StandardCharsets.UTF_8),
                "--load",
                "--port",
                String.valueOf(twoFreePorts()));

        String text = output.toString(StandardCharsets.UTF_8);
        assertThat(text)
                .contains(
                        "is paused in the middle of a sale",
                        "200 buyers, 150 units",
                        "50 found it sold out, 0 units are left",
                        "whose write was refused: [urn:reactive-lock:",
                        "Sold exactly.");
        assertThat(exitCode).as(text).isZero();
    }

    /** Picks ports below the ephemeral range, because the second is bound only after the first instance has started. */
    static int twoFreePorts() {
        while (true) {
            int port = ThreadLocalRandom.current().nextInt(15_000, 32_000);
            try (ServerSocket first = new ServerSocket(port);
                    ServerSocket second = new ServerSocket(port + 1)) {
                return Math.min(first.getLocalPort(), second.getLocalPort());
            } catch (IOException taken) {
                // another process has the port, so try the next pair
            }
        }
    }
}
