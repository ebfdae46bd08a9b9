package shop;

import io.reactivelock.Lease;
import io.reactivelock.LockObserver;

/** Shows that a run with the annotation has taken a lock. The other runs do not load this class. */
class GrantCounter implements LockObserver {
    @Override
    public void acquireGranted(Acquire acquire, Lease lease, GrantPath path) {
        Site.GRANTS.incrementAndGet();
    }
}
