package io.reactivelock.spring.client;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BootVersionTest {
    @ParameterizedTest
    @ValueSource(strings = {"3.5.0", "3.5.16", "4.0.9", "4.2.0-M1"})
    void acceptsSupportedVersions(String version) {
        assertThatCode(() -> BootVersion.require(version)).doesNotThrowAnyException();
    }

    @ParameterizedTest
    @ValueSource(strings = {"2.7.18", "3.4.13", "5.0.0"})
    void namesAnUnsupportedVersion(String version) {
        assertThatThrownBy(() -> BootVersion.require(version))
                .hasMessage("Reactive Lock supports Spring Boot 3.5 and 4, but the application runs on %s.", version);
    }
}
