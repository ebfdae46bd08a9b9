import io.r2dbc.spi.Connection;
import io.reactivelock.*;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.recipes.*;
import io.reactivelock.spring.*;
import java.sql.SQLException;
import java.time.Duration;
import java.time.LocalDate;
import java.util.Optional;
import javax.sql.DataSource;
import org.reactivestreams.Publisher;
import org.springframework.scheduling.annotation.Scheduled;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

abstract class Preamble {
    LockClient locks;
    Orders orders;
    LockedJob report;
    LocalDate today;
    R2dbcFencingGuard guard;

    abstract Mono<Void> saveReport(Connection connection);

    abstract void printReport();

    abstract int writeReport(DataSource fenced) throws SQLException;

    abstract Publisher<Receipt> bill(FencingToken term);

    abstract Mono<Void> write(FencingToken token);
}

record Receipt(String operation) {}

interface Orders {
    Mono<Void> report();

    Mono<Void> bill();

    Mono<Void> bill(String tenant, LocalDate day);
}
