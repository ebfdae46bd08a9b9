import io.reactivelock.*;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.shedlock.ReactiveLockProvider;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import net.javacrumbs.shedlock.core.LockProvider;
import org.springframework.context.annotation.Bean;
import reactor.core.publisher.Mono;

abstract class Preamble {
    R2dbcFencingGuard guard;
    LockProvider oldProvider;

    abstract Mono<Long> saveReport(io.r2dbc.spi.Connection connection);

    abstract void saveReport(java.sql.Connection connection) throws SQLException;
}
