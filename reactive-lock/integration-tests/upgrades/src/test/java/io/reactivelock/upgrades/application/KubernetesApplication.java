package io.reactivelock.upgrades.application;

import io.reactivelock.kubernetes.KubernetesLockBackend;
import io.reactivelock.spi.LockBackend;
import java.nio.file.Path;
import java.util.List;

/** The address is the URL of the API server, a namespace, and for TLS the files with the token and the certificate. */
public final class KubernetesApplication implements Application {
    private final LockBackend backend;

    public KubernetesApplication(List<String> address) {
        KubernetesLockBackend.Builder builder = KubernetesLockBackend.builder()
                .url(address.get(0))
                .namespace(address.get(1))
                .identity("pod-1")
                .replyTimeout(Scenario.PATIENCE);
        if (address.size() > 2) {
            builder.tokenFile(Path.of(address.get(2))).caFile(Path.of(address.get(3)));
        }
        backend = builder.build();
    }

    @Override
    public LockBackend backend() {
        return backend;
    }
}
