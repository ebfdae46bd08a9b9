import io.reactivelock.LockRequest;
import io.reactivelock.fencing.mutiny.MutinyFencingGuard;
import io.reactivelock.mutiny.MutinyLockClient;
import io.smallrye.mutiny.Uni;

abstract class Preamble {
    MutinyLockClient locks;
    MutinyFencingGuard guard;
}
