import io.reactivelock.*;
import io.reactivelock.blocking.*;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import javax.sql.DataSource;

abstract class Preamble {
    DataSource hikari;
    DataSource fenced;
    LockClient locks;
    BlockingLockClient blocking;
    Warehouse warehouse;
    String sku;
}

interface Warehouse {
    void ship(String sku, FencingToken token);
}
