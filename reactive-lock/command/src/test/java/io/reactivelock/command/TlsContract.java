package io.reactivelock.command;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.command.store.Address;
import io.reactivelock.command.store.Drivers;
import io.reactivelock.command.store.OpenStore;
import io.reactivelock.command.store.Tls;
import io.reactivelock.spi.LockBackend;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import reactor.core.publisher.Mono;

/**
 * The modes of TLS on one real server. Its certificate names only localhost, so 127.0.0.1 is a wrong host. It demands
 * a client's certificate, so a refusal without one shows that the mode uses TLS.
 */
@Tag("nightly")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Execution(ExecutionMode.SAME_THREAD)
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "the servers need POSIX permissions on their keys")
abstract class TlsContract {
    static final String RIGHT_HOST = "localhost";
    static final String WRONG_HOST = "127.0.0.1";

    private static final String UNTRUSTED = "certification path|PKIX";
    private static final String MISNAMED = "(?i)subject alternative|verif";

    TestCertificates files;

    @AutoClose
    @SuppressWarnings("UnusedVariable") // JUnit closes it
    private AutoCloseable server = () -> {};

    abstract AutoCloseable start() throws Exception;

    /** Returns a URL that ends with ? or an ampersand. */
    abstract String url(String host);

    /** Returns parameters that shorten the driver's own repeats. */
    String impatience() {
        return "";
    }

    boolean namesCauses() {
        return true;
    }

    @BeforeAll
    void startServer(@TempDir Path folder) throws Exception {
        files = TestCertificates.create(folder);
        server = start();
    }

    String client() {
        return "&sslcert=" + files.file("client.pem");
    }

    String trusting(String authority) {
        return "&sslrootcert=" + files.file(authority + ".crt");
    }

    @Test
    @DisplayName("verify-full checks the authority and the host")
    void verifyFullChecksTheAuthorityAndTheHost() {
        connects(url(RIGHT_HOST) + "sslmode=verify-full" + trusting("ca") + client());
        refuses(url(WRONG_HOST) + "sslmode=verify-full" + trusting("ca") + client(), MISNAMED);
        refuses(url(RIGHT_HOST) + "sslmode=verify-full" + trusting("foreign") + client(), UNTRUSTED);
        refuses(url(RIGHT_HOST) + "sslmode=verify-full" + trusting("ca"), "");
    }

    @Test
    @DisplayName("ssl=true and ssl-mode=VERIFY_IDENTITY ask the JVM's trust store, which lacks the authority")
    void usesTheJvmsTrustStoreByDefault() {
        refuses(url(RIGHT_HOST) + "ssl=true" + client(), UNTRUSTED);
        refuses(url(RIGHT_HOST) + "ssl-mode=VERIFY_IDENTITY" + client(), UNTRUSTED);
    }

    @Test
    @DisplayName("verify-ca checks only the authority")
    void verifyCaChecksOnlyTheAuthority() {
        if (isOfferedOrRefused(Tls.Mode.VERIFY_CA)) {
            connects(url(WRONG_HOST) + "sslmode=verify-ca" + trusting("ca") + client());
            refuses(url(WRONG_HOST) + "sslmode=verify-ca" + trusting("foreign") + client(), UNTRUSTED);
        }
    }

    @Test
    @DisplayName("each weaker mode of the store encrypts without a check")
    void weakerModesEncryptWithoutACheck() {
        for (Tls.Mode mode : List.of(Tls.Mode.ALLOW, Tls.Mode.PREFER, Tls.Mode.REQUIRE)) {
            if (isOfferedOrRefused(mode)) {
                connects(url(WRONG_HOST) + "sslmode=" + mode + client());
                refuses(url(WRONG_HOST) + "sslmode=" + mode, "");
            }
        }
    }

    /** Connects through a proxy that ends TLS, as a user that the server admits without TLS. */
    void checksTunnel(String scheme, String login, int port, String database) throws IOException {
        try (TlsTunnel tunnel = new TlsTunnel(files, port)) {
            String url = scheme + "://" + login + "@" + RIGHT_HOST + ":" + tunnel.port() + "/" + database
                    + "?sslmode=tunnel";
            connects(url);
            connects(url + trusting("ca"));
            refuses(url + trusting("foreign"), "");
        }
    }

    /** Returns whether the store has the mode, and otherwise demands its refusal. */
    private boolean isOfferedOrRefused(Tls.Mode mode) {
        if (Address.parse(url(WRONG_HOST), "the test").kind().tlsModes().contains(mode)) {
            return true;
        }
        Call call = Call.main(Map.of("RLOCK_STORE", url(WRONG_HOST) + "sslmode=" + mode), List.of("ls"));
        assertThat(call.code()).isEqualTo(64);
        assertThat(call.err()).contains("but was " + mode);
        return false;
    }

    /** Repeats the attempt, because a busy machine can miss a driver's timeout. */
    void connects(String url) {
        waitUntil("a connection", () -> {
            Optional<String> failure = attempt(url);
            failure.ifPresent(text -> assertThat(text).containsPattern("(?i)no reply|no answer|time|deadline"));
            return failure.isEmpty();
        });
    }

    void refuses(String url, String cause) {
        waitUntil(cause, () -> {
            Optional<String> failure = attempt(url + impatience());
            assertThat(failure).as(url).isPresent();
            return !namesCauses() || failure.get().matches("(?s).*(" + cause + ").*");
        });
    }

    private static Optional<String> attempt(String url) {
        OpenStore<LockBackend> store = Drivers.backend(Address.parse(url, "the test"), null);
        Stores words = new Stores(new Arguments(List.of(), List.of(), false), Map.of());
        try {
            return store.value()
                    .ping()
                    .cast(String.class)
                    .onErrorResume(failure -> Mono.just(words.describe(failure)))
                    .blockOptional(PATIENCE);
        } finally {
            store.close().block(PATIENCE);
        }
    }

    /** Creates the tables, and runs a program under a lock and a fence. */
    void runsFenced(String url) {
        Map<String, String> variables = Map.of("RLOCK_STORE", url, "RLOCK_FENCE", url);
        Call init = Call.main(variables, List.of("init"));
        assertThat(init.code()).as(init.err()).isZero();
        Call run = Call.run(url, List.of("run", "--fence", url, "tls", "true"));
        assertThat(run.code()).as(run.err()).isZero();
    }
}
