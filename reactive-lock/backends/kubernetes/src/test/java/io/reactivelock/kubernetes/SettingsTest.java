package io.reactivelock.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The builder and the names of Leases. No test sends a request, or looks at a real pod. */
class SettingsTest {
    @TempDir
    private Path account;

    private KubernetesLockBackend.Builder outsideAPod() {
        return KubernetesLockBackend.builder().pod(Map.of(), account);
    }

    @Test
    void asksForAnAddressOutsideAPod() {
        assertThatIllegalArgumentException()
                .isThrownBy(outsideAPod()::build)
                .withMessageContaining("outside a pod, give the url");
    }

    @Test
    void takesNothingFromThePodWithAnAddress() throws IOException {
        Files.writeString(account.resolve("namespace"), "shop");

        assertThatIllegalArgumentException()
                .isThrownBy(outsideAPod().url("https://127.0.0.1:1")::build)
                .withMessageStartingWith("namespace must");
    }

    @Test
    void refusesATokenWithoutTls() {
        assertThatIllegalArgumentException()
                .isThrownBy(outsideAPod()
                        .url("http://127.0.0.1:1")
                        .namespace("shop")
                        .token("secret")::build)
                .withMessageContaining("needs https://");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"127.0.0.1:1", "ftp://127.0.0.1", "https://me:secret@127.0.0.1", "https://127.0.0.1?a=secret"})
    void refusesAnInvalidAddressWithoutQuotingIt(String url) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> outsideAPod().url(url))
                .withMessageNotContaining("secret");
    }

    @Test
    void refusesFilesThatItCannotUse() throws IOException {
        Path empty = Files.createFile(account.resolve("empty"));

        assertThatIllegalArgumentException()
                .isThrownBy(() -> outsideAPod().caFile(empty))
                .withMessageContaining("empty");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> outsideAPod().tokenFile(account.resolve("absent")))
                .withMessageContaining("absent");
    }

    /** These names are a stored format. */
    @Test
    void keepsValidNamesAndHashesAllOthers() {
        assertThat(LeaseNames.of("billing.example-1")).isEqualTo("billing.example-1");
        assertThat(LeaseNames.of("Order:42")).isEqualTo("order-42-d652e45a9f2343b6b5900feb11dbad0f");
        assertThat(LeaseNames.of("::")).matches("lock-[0-9a-f]{32}");
        assertThat(LeaseNames.of("a".repeat(254))).hasSize(63);
        assertThat(LeaseNames.of(LeaseNames.of("Order:42"))).isNotEqualTo(LeaseNames.of("Order:42"));
    }
}
