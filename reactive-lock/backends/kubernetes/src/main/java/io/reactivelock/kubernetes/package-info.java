/**
 * Locks in Kubernetes Leases: {@link io.reactivelock.kubernetes.KubernetesLockBackend}, using the JDK's HTTP client.
 *
 * <pre>{@code
 * LockClient locks = LockClient.create(KubernetesLockBackend.inCluster());
 * locks.withLock(LockRequest.of("billing"), lease -> charge(order)).block();
 * }</pre>
 */
@NullMarked
package io.reactivelock.kubernetes;

import org.jspecify.annotations.NullMarked;
