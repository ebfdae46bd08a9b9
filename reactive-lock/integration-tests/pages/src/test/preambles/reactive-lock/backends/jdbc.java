import io.reactivelock.*;
import io.reactivelock.jdbc.JdbcLockBackend;
import javax.sql.DataSource;

abstract class Preamble {
    DataSource dataSource;
}
