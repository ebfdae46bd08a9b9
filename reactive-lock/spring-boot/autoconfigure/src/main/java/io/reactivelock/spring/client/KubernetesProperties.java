package io.reactivelock.spring.client;

import io.reactivelock.kubernetes.KubernetesLockBackend;
import io.reactivelock.spring.internal.StartupException;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Properties of the locks in Kubernetes. A pod needs none of them.
 *
 * @param url Address of the API server, for use outside a pod. If set, the pod's service account files are not read.
 * @param namespace Namespace of the Leases. Defaults to the pod's namespace.
 * @param tokenFile File with the bearer token, which may rotate. Defaults to the pod's service account token.
 * @param caFile File with the CA certificates that verify the API server. Defaults to the pod's CA file.
 * @param trustRecordAge Whether the timestamps of a Lease can prove that it has expired. If false, clock skew cannot end
 *     a lease early, but a new instance must watch an expired lock for a whole lease time.
 */
@ConfigurationProperties("reactive-lock.kubernetes")
record KubernetesProperties(
        @Nullable String url,
        @Nullable String namespace,
        @Nullable String tokenFile,
        @Nullable String caFile,
        @DefaultValue("true") boolean trustRecordAge) {
    /**
     * @throws StartupException if a setting is missing or invalid
     */
    KubernetesLockBackend backend() {
        try {
            KubernetesLockBackend.Builder backend = KubernetesLockBackend.builder();
            Optional.ofNullable(url).ifPresent(backend::url);
            Optional.ofNullable(namespace).ifPresent(backend::namespace);
            Optional.ofNullable(tokenFile).map(Path::of).ifPresent(backend::tokenFile);
            Optional.ofNullable(caFile).map(Path::of).ifPresent(backend::caFile);
            return backend.trustRecordAge(trustRecordAge).build();
        } catch (IllegalArgumentException e) {
            throw new StartupException(
                    "The locks cannot use Kubernetes: " + e.getMessage() + ".",
                    "Run in a pod that mounts its service account, or set reactive-lock.kubernetes.url, namespace, token-file"
                            + " and ca-file. In tests and development, set reactive-lock.store=memory.");
        }
    }
}
