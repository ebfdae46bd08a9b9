import io.reactivelock.blocking.HeldLock;
import io.reactivelock.spring.Locked;
import java.util.Map;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.transaction.annotation.Transactional;

abstract class Preamble {
    JdbcTemplate sql;

    abstract void send(String id, String message);
}
