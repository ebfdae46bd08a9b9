import io.reactivelock.quarkus.Locked;
import jakarta.transaction.Transactional;

class Preamble {}

class Item {
    int sold;

    static native <T> T findById(Object id);
}
