import io.reactivelock.quarkus.Locked;
import jakarta.transaction.Transactional;
import java.time.LocalDate;

class Preamble {
    Invoices invoices;
}

class Item {
    int sold;

    static native <T> T findById(Object id);
}

record Plan(String tenant, int exports) {}

interface Invoices {
    void create(String tenant, LocalDate day);

    void export(String tenant);
}
