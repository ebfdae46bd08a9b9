package io.reactivelock.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@DisplayName("./demo revoke")
class RevokeDemoTest {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();

    private int run(String argument) {
        PrintStream console = new PrintStream(out, true, StandardCharsets.UTF_8);
        return RevokeDemo.run(InputStream.nullInputStream(), console, console, argument);
    }

    @Test
    @Tag("nightly")
    @DisplayName("shows that a paused holder cannot write after the page has freed its lock")
    void rejectsTheWriteOfARevokedHolder() {
        int exitCode = run("--auto");

        assertThat(out.toString(StandardCharsets.UTF_8))
                .containsSubsequence("Free the lock at http://", "The lock is free", "Its write was rejected: ");
        assertThat(exitCode).isZero();
        assertThat(ProcessHandle.current().descendants().filter(DemoSurvivorsTest::isWorker))
                .isEmpty();
    }

    @Test
    @DisplayName("refuses an unknown option in one line")
    void rejectsAnUnknownOption() {
        assertThat(run("--now")).isEqualTo(2);
        assertThat(out.toString(StandardCharsets.UTF_8))
                .startsWith("demo: Unknown option")
                .hasLineCount(1);
    }
}
