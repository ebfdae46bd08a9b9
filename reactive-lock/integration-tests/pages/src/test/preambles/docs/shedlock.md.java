import io.reactivelock.*;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.shedlock.ReactiveLockProvider;
import javax.sql.DataSource;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import org.springframework.context.annotation.Bean;
import reactor.core.publisher.Mono;

abstract class Preamble {
    R2dbcFencingGuard guard;

    abstract Mono<Long> saveReport(io.r2dbc.spi.Connection connection);
}
