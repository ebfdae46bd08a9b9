package io.reactivelock.releases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

class BaselineTest {
    @Tag("long")
    @Timeout(value = 30, unit = TimeUnit.MINUTES) // the first build fetches the libraries of the release
    @Test
    void newestReleaseBuildsFromItsCommit() {
        assertThat(Release.newest().classPath("reactive-lock-redis"))
                .anyMatch(jar -> jar.getFileName().toString().startsWith("reactive-lock-core-"))
                .anyMatch(jar -> jar.toString().contains("lettuce-core"));
    }

    @Test
    void missingCommitFailsEveryTime(@TempDir Path cache) {
        Baseline missing = new Baseline(cache, "9".repeat(40), "--projects=reactive-lock/core");

        assertThatIllegalStateException().isThrownBy(missing::jars).withMessageContaining("git fetch --unshallow");
        assertThatIllegalStateException().isThrownBy(missing::jars).withMessageContaining("is missing");
    }
}
