import io.reactivelock.*;
import io.reactivelock.blocking.BlockingLockClient;

abstract class Preamble {
    LockClient locks;
}
