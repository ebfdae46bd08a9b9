import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.*;
import io.reactivelock.mysql.MySqlLockBackend;

abstract class Preamble {
    ConnectionFactory pool;
}
