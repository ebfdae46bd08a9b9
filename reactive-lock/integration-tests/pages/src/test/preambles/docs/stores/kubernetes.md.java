import io.reactivelock.LockClient;
import io.reactivelock.kubernetes.KubernetesLockBackend;

abstract class Preamble {}
