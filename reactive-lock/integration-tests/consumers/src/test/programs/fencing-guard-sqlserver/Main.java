import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.fencing.sqlserver.SqlServerFencingGuard;

class Main {
    public static void main(String[] arguments) throws Exception {
        // no server: the driver is found, and the guard can be created
        System.out.println("held " + SqlServerFencingGuard.create(ConnectionFactories.get("r2dbc:mssql://user:secret@localhost/shop")));
    }
}
