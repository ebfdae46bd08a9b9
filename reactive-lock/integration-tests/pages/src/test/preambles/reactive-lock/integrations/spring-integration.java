import io.reactivelock.LockClient;
import io.reactivelock.integration.LeaseLockRegistry;
import java.util.function.Consumer;

abstract class Preamble {
    LockClient locks;
    Consumer<String> warehouse;
}
