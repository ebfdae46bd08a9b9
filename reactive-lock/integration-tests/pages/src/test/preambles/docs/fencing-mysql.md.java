import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.mysql.MySqlFencingGuard;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;

abstract class Preamble {
    LockClient locks;
    ConnectionFactory pool;
}
