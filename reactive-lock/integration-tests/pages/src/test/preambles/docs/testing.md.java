import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.r2dbc.core.DatabaseClient;
import reactor.blockhound.BlockHound;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;
import reactor.test.scheduler.VirtualTimeScheduler;

abstract class Preamble {
    R2dbcFencingGuard guard;
    DatabaseClient database;
}

interface Payments {
    Mono<String> pay(int id, Mono<String> bank);
}
