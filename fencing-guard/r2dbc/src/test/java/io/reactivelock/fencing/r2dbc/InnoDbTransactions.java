package io.reactivelock.fencing.r2dbc;

import io.reactivelock.testservers.MySqlDatabase;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import reactor.core.publisher.Mono;

/**
 * The open transactions of one server. InnoDB refreshes their list only if nobody has read it for 100 ms, so tests that
 * run side by side must share one reader.
 */
final class InnoDbTransactions {
    private static final Duration REFRESH = Duration.ofMillis(110);

    private static final String STATES = "SELECT CONCAT(DB, ' ', trx_state) FROM information_schema.INNODB_TRX"
            + " JOIN information_schema.PROCESSLIST ON ID = trx_mysql_thread_id";

    private static final Map<String, InnoDbTransactions> BY_SERVER = new ConcurrentHashMap<>();

    private final Lock reading = new ReentrantLock(true);

    private final AtomicLong queries = new AtomicLong();

    private long answered;

    private List<String> states = List.of();

    private InnoDbTransactions() {}

    /** Counts the transactions in the root's database whose state starts with this text. */
    static long count(MySqlDatabase root, String state) {
        return BY_SERVER
                .computeIfAbsent(root.host() + ":" + root.port(), server -> new InnoDbTransactions())
                .current(root)
                .stream()
                .filter(each -> each.startsWith(root.name() + " " + state))
                .count();
    }

    /** Returns the result of a query that was sent after this call began. */
    private List<String> current(MySqlDatabase root) {
        long earlier = queries.get();
        reading.lock();
        try {
            if (answered <= earlier) {
                Mono.delay(REFRESH).block();
                long number = queries.incrementAndGet();
                states = root.execute(STATES);
                answered = number;
            }
            return states;
        } finally {
            reading.unlock();
        }
    }
}
