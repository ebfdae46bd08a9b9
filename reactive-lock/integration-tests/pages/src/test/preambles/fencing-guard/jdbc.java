import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import javax.sql.DataSource;

abstract class Preamble {
    DataSource hikari;
}
