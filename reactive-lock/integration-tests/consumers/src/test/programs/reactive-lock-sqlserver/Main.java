import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.LockClient;
import io.reactivelock.sqlserver.SqlServerLockBackend;

class Main {
    public static void main(String[] arguments) throws Exception {
        // no server: the driver is found, and the client can be created
        LockClient locks = LockClient.create(
                SqlServerLockBackend.create(ConnectionFactories.get("r2dbc:mssql://user:secret@localhost/shop")));
        System.out.println("held " + locks.options().maxBackOff());
        locks.close().block();
        System.exit(0);
    }
}
