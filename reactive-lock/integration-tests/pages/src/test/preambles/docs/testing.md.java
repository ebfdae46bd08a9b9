import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.*;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import org.springframework.jdbc.core.JdbcTemplate;
import reactor.blockhound.BlockHound;

abstract class Preamble {
    LockClient locks;
    JdbcFencingGuard guard;
}
