package io.reactivelock.spring.example;

import java.util.concurrent.atomic.AtomicInteger;
import org.reactivestreams.Publisher;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.data.r2dbc.mapping.event.AfterConvertCallback;
import org.springframework.data.relational.core.sql.SqlIdentifier;
import org.springframework.stereotype.Component;
import reactor.core.publisher.Mono;

/**
 * Callback that pauses this process once, between the read and the write of a sale. SIGSTOP pauses every thread, so
 * lease renewal stops too.
 */
@Component
@ConditionalOnProperty(StopMidSale.PROPERTY)
class StopMidSale implements AfterConvertCallback<Product> {
    /** Property with the number of the sale to pause in, starting at 1. */
    static final String PROPERTY = "shop.stop-at-sale";

    private final AtomicInteger left;

    StopMidSale(@Value("${" + PROPERTY + "}") int sale) {
        left = new AtomicInteger(sale);
    }

    @Override
    public Publisher<Product> onAfterConvert(Product read, SqlIdentifier table) {
        return left.decrementAndGet() == 0
                // This process can see the kill command exit only after it has been resumed.
                ? ProcessSignal.STOP.send(ProcessHandle.current().pid()).thenReturn(read)
                : Mono.just(read);
    }
}
