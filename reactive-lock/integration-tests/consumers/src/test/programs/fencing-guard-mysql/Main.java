import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.fencing.mysql.MySqlFencingGuard;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import reactor.core.publisher.Mono;

class Main {
    public static void main(String[] arguments) throws Exception {
        if (Main.class.getResource("/io/r2dbc/postgresql/PostgresqlConnectionFactory.class") != null) {
            throw new AssertionError("the guard for MySQL brings the driver for PostgreSQL");
        }
        R2dbcFencingGuard guard = MySqlFencingGuard.create(ConnectionFactories.get(System.getenv("MYSQL")));
        FencingToken token = new FencingToken(1, new Holder(1, 1));
        String done = guard.createSchema()
                .then(guard.advance("item:42", token))
                .then(guard.write("item:42", token, connection -> Mono.just("held item:42")))
                .block();
        System.out.println(done);
        System.exit(0);
    }
}
