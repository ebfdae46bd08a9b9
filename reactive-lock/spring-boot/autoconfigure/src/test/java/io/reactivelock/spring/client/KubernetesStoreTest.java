package io.reactivelock.spring.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.kubernetes.KubernetesLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.KubernetesExtension;
import io.reactivelock.testservers.KubernetesServer;
import io.reactivelock.testservers.Ports;
import java.time.Duration;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import reactor.core.publisher.Mono;

/** Each test gives an address, so that none reads the files of a pod. */
class KubernetesStoreTest {
    private static final ApplicationContextRunner APPLICATION = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    ChosenStoreAutoConfiguration.class,
                    RedisLockAutoConfiguration.class,
                    ReactiveLockAutoConfiguration.class))
            .withPropertyValues(
                    "reactive-lock.store=kubernetes", "reactive-lock.kubernetes.url=http://127.0.0.1:" + Ports.free());

    @Test
    void rejectsThePropertiesOfAnotherStore() {
        APPLICATION
                .withPropertyValues(
                        "reactive-lock.kubernetes.namespace=shop",
                        "reactive-lock.key-prefix=shop",
                        "reactive-lock.redis.url=redis://127.0.0.1:" + Ports.free(),
                        "reactive-lock.jdbc.sessions=")
                .run(
                        context -> assertThat(context)
                                .getFailure()
                                .hasMessageContaining(
                                        "The lock store is kubernetes, which ignores reactive-lock.key-prefix and reactive-lock.redis.url. Remove"));
    }

    @Test
    void trustsTheAgeOfALeaseUnlessThePropertyForbidsIt() {
        ApplicationContextRunner shop = APPLICATION.withPropertyValues("reactive-lock.kubernetes.namespace=shop");
        shop.run(context -> assertThat(context)
                .getBean(LockBackend.class)
                .hasFieldOrPropertyWithValue("store.trustRecordAge", true));
        shop.withPropertyValues("reactive-lock.kubernetes.trust-record-age=false")
                .run(context -> assertThat(context)
                        .getBean(LockBackend.class)
                        .hasFieldOrPropertyWithValue("store.trustRecordAge", false));
    }

    @Test
    void aMissingSettingOrArtifactStopsTheStart() {
        APPLICATION.run(context -> assertThat(context).getFailure().hasStackTraceContaining("namespace must have"));
        APPLICATION
                .withClassLoader(new FilteredClassLoader(KubernetesLockBackend.class))
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("that store is not on the class path"));
    }

    @Nested
    @Tag("nightly")
    class OnARealServer {
        @RegisterExtension
        static final KubernetesExtension KUBERNETES = new KubernetesExtension();

        @Test
        void aLockBecomesALease() {
            KubernetesServer server = KUBERNETES.server();
            String namespace = server.newNamespace();
            APPLICATION
                    .withPropertyValues(
                            "reactive-lock.kubernetes.url=" + server.url(),
                            "reactive-lock.kubernetes.namespace=" + namespace,
                            "reactive-lock.kubernetes.token-file=" + server.tokenFile(),
                            "reactive-lock.kubernetes.ca-file=" + server.caFile())
                    .run(context -> {
                        Duration patience = Duration.ofMinutes(2);
                        context.getBean(LockClient.class)
                                .withLock(LockRequest.of("report").waitTime(patience), lease -> Mono.empty())
                                .block(patience);

                        String lease = "/apis/coordination.k8s.io/v1/namespaces/" + namespace + "/leases/report";
                        assertThat(server.send("GET", lease, "").statusCode()).isEqualTo(200);
                    });
        }
    }
}
