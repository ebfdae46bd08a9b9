import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import reactor.core.publisher.Mono;

class Main {
    public static void main(String[] arguments) throws Exception {
        R2dbcFencingGuard guard = R2dbcFencingGuard.create(ConnectionFactories.get(System.getenv("POSTGRESQL")));
        guard.createSchema().block();
        FencingToken token = new FencingToken(7, new Holder(1, 2));
        guard.advance("stock:42", token).then(guard.write("stock:42", token, connection -> Mono.just("written"))).block();
        System.out.println("held stock:42");
        System.exit(0);
    }
}
