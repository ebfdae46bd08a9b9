import io.reactivelock.LockClient;
import io.reactivelock.shedlock.ReactiveLockProvider;
import net.javacrumbs.shedlock.core.LockProvider;

abstract class Preamble {}
