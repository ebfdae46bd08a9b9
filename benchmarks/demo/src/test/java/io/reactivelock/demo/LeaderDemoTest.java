package io.reactivelock.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@DisplayName("./demo --leader")
@Tag("nightly")
class LeaderDemoTest {
    @Test
    @DisplayName("I2: after the leader is killed, another process leads with a new token")
    void anotherProcessLeadsAfterTheLeaderIsKilled() {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        PrintStream console = new PrintStream(out, true, StandardCharsets.UTF_8);
        int exitCode = LeaderDemo.run(console, console, "--kills=1", "--processes=2", "--lease=500");

        assertThat(out.toString(StandardCharsets.UTF_8))
                .contains("Each of the ")
                .contains("Takeover time: p50");
        assertThat(exitCode).isZero();
    }
}
