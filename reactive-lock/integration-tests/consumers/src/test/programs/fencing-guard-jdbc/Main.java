import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import java.net.URI;
import javax.naming.Referenceable; // a supertype of the driver's class, whose module the compiler needs
import javax.sql.DataSource;
import org.postgresql.ds.PGSimpleDataSource;

class Main {
    public static void main(String[] arguments) throws Exception {
        JdbcFencingGuard guard = JdbcFencingGuard.create(dataSource());
        guard.createSchema();
        FencingToken token = new FencingToken(7, new Holder(1, 2));
        guard.advance("jdbc:42", token).block();
        guard.write("jdbc:42", token, connection -> connection.createStatement().execute("SELECT 1"));
        System.out.println("held jdbc:42");
    }

    private static DataSource dataSource() {
        URI server = URI.create(System.getenv("POSTGRESQL").replace("r2dbc:", ""));
        PGSimpleDataSource dataSource = new PGSimpleDataSource();
        dataSource.setUrl("jdbc:postgresql://" + server.getHost() + ":" + server.getPort() + server.getPath());
        dataSource.setUser(server.getUserInfo().replaceFirst(":.*", ""));
        dataSource.setPassword(server.getUserInfo().replaceFirst("[^:]*:?", ""));
        return dataSource;
    }
}
