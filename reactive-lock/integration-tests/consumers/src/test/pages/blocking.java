package shop;

import io.reactivelock.spring.Locked;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.hibernate.resource.jdbc.spi.StatementInspector;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.event.EventListener;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** Adds a sale without the guard, and stops the process on request between the read and the write of a sale. */
@RestController
public class Trial {
    private static final AtomicBoolean STOPS = new AtomicBoolean();

    private final Shelf shelf;

    Trial(Shelf shelf) {
        this.shelf = shelf;
    }

    @EventListener
    void printPort(ApplicationReadyEvent ready) {
        System.out.println("Port: " + ready.getApplicationContext().getEnvironment().getProperty("local.server.port"));
    }

    @PostMapping("/control/{sku}")
    @Locked(name = "item:#{#sku}", fenced = Locked.Fencing.FALSE)
    @Transactional
    String sell(@PathVariable String sku) {
        shelf.findById(sku).orElseThrow().sold++;
        return "sold";
    }

    @PostMapping("/stop")
    void stopInTheNextSale() {
        STOPS.set(true);
    }

    public static class Stop implements StatementInspector {
        @Override
        public String inspect(String sql) {
            if (sql.startsWith("update") && STOPS.getAndSet(false)) {
                String stop = "kill -STOP " + ProcessHandle.current().pid() + "; echo Stopped";
                try {
                    new ProcessBuilder("sh", "-c", stop).inheritIO().start().onExit().join();
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
            return sql;
        }
    }
}
