package io.reactivelock.spring.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Checks that the startup log explains how to fix common mistakes in properties. */
@ExtendWith(OutputCaptureExtension.class)
class PropertyAdviceTest {
    @ImportAutoConfiguration({ChosenStoreAutoConfiguration.class, ReactiveLockAutoConfiguration.class})
    static class Application {}

    private static void start(String argument) {
        new SpringApplicationBuilder(Application.class)
                .web(WebApplicationType.NONE)
                .run("--spring.main.banner-mode=off", argument)
                .close();
    }

    @ParameterizedTest
    @CsvSource({
        "postgresql, reactive-lock-postgresql",
        "'mariadb ', reactive-lock-mysql",
        "etcd, LockBackend bean",
        "rdis, 'memory, kubernetes, redis'"
    })
    void explainsHowToSelectAStore(String store, String advice, CapturedOutput log) {
        assertThatRuntimeException().isThrownBy(() -> start("--reactive-lock.store=" + store));

        assertThat(log).contains("Invalid value '" + store.strip() + "'", "remove this property", advice);
    }

    @Test
    void omitsThePasswordOfAUrlAsStore(CapturedOutput log) {
        assertThatRuntimeException().isThrownBy(() -> start("--reactive-lock.store=redis://:opensesame@host"));

        assertThat(log).contains("Invalid value 'redis:...'").doesNotContain("opensesame");
    }

    @ParameterizedTest
    @ValueSource(strings = {"reactive-lock.lease-time", "reactiveLock.leaseTime", "reactive.lock.lease.time"})
    void suggestsTheGroupOfAMisplacedProperty(String name, CapturedOutput log) {
        assertThatRuntimeException().isThrownBy(() -> start("--" + name + "=5s"));

        assertThat(log).contains("Did you mean reactive-lock.defaults.lease-time?");
    }

    @Test
    void suggestsNoGroupForAnUnknownKey(CapturedOutput log) {
        assertThatRuntimeException().isThrownBy(() -> start("--reactive-lock.time=5s"));

        assertThat(log).contains("does not know the property reactive-lock.time. Correct or remove it");
    }
}
