package io.reactivelock.fencing.mutiny;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.Version;
import org.junit.jupiter.api.Test;

/** These tests have the class path of an application that manages the version of Netty, as Quarkus does. */
class NettyVersionTest {
    @Test
    void theGuardAddsNoJarOfAnotherLineOfNetty() {
        assertThat(Version.identify().values().stream()
                        .filter(jar -> !jar.artifactId().contains("tcnative"))
                        .map(jar -> jar.artifactVersion().substring(0, "4.1".length()))
                        .distinct())
                .hasSize(1);
    }
}
