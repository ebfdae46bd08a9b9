import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.jdbc.JdbcLockBackend;
import java.net.URI;
import java.time.Duration;
import javax.naming.Referenceable; // a supertype of the driver's class, whose module the compiler needs
import javax.sql.DataSource;
import org.postgresql.ds.PGSimpleDataSource;
import reactor.core.publisher.Mono;

class Main {
    public static void main(String[] arguments) throws Exception {
        JdbcLockBackend backend = JdbcLockBackend.create(dataSource())
                .replyTimeout(Duration.ofMinutes(2));
        backend.createSchema().block();
        LockClient locks = LockClient.create(backend);
        locks.connect().block(); // a cold JVM can take longer than a request may
        String done = locks.withLock(LockRequest.of("item:42"), lease -> Mono.just("held " + lease.name()))
                .block();
        System.out.println(done);
        locks.close().block();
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
