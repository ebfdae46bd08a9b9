package io.reactivelock.releases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class BaselineTest {
    /** Only the nightly tests need the jars of the other releases. */
    static List<Release> releasesOfEveryBuild() {
        return List.of(Release.F91FA14, Release.newest());
    }

    @Tag("long")
    @Timeout(value = 30, unit = TimeUnit.MINUTES) // the first build fetches the libraries of the release
    @ParameterizedTest
    @MethodSource("releasesOfEveryBuild")
    void releaseBuildsFromItsCommit(Release release) {
        assertThat(release.classPath("reactive-lock-redis"))
                .contains(release.jars().get("reactive-lock-core"))
                .anyMatch(jar -> jar.toString().contains("lettuce-core"));
    }

    @Test
    void missingCommitFailsEveryTime(@TempDir Path cache) {
        Baseline missing = new Baseline(cache, "9".repeat(40), "--projects=reactive-lock/core");

        assertThatIllegalStateException().isThrownBy(missing::jars).withMessageContaining("git fetch --unshallow");
        assertThatIllegalStateException().isThrownBy(missing::jars).withMessageContaining("is missing");
    }
}
