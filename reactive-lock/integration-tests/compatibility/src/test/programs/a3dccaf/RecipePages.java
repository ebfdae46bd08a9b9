import io.r2dbc.spi.*;
import io.reactivelock.*;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.recipes.*;
import java.time.Duration;
import reactor.core.Disposable;
import reactor.core.publisher.*;

public class RecipePages {
    record Image(String name) {}

    record Report() {}

    public static void main(String[] arguments) {
        ConnectionFactory pool = ConnectionFactories.get("r2dbc:pool:postgresql://postgres:secret@localhost/postgres");
        PostgresLockBackend backend = PostgresLockBackend.create(pool);
        R2dbcFencingGuard guard = R2dbcFencingGuard.create(pool);
        LockClient locks = LockClient.create(backend);
        backend.createSchema().then(guard.createSchema()).then(locks.connect()).block();
        {
            // include docs/permits.md:6
            System.out.println(image.block()); // prints Image[name=rendered]
            System.out.println(Mono.usingWhen(locks.acquire(all), lease -> orElse, Lease::release).block()); // prints Image[name=placeholder]
        }
        {
            // include docs/permits.md:32
            System.out.println(change.then(report).block()); // prints Report[]
        }
        {
            // include docs/jobs.md:6
            System.out.println(report.skipIfHeld(lease -> write(lease.token())).block()); // prints written
            System.out.println("has run " + last.hasElement().block()); // prints has run true
        }
        System.exit(0);
    }

    static Mono<Image> render() {
        return Mono.just(new Image("rendered"));
    }

    static Mono<Image> placeholder() {
        return Mono.just(new Image("placeholder"));
    }

    static Mono<Report> report() {
        return Mono.just(new Report());
    }

    static Mono<Void> change(Connection connection) {
        return Mono.fromRunnable(() -> System.out.println("changed")); // prints changed
    }

    static Mono<String> write(FencingToken token) {
        return Mono.just("written");
    }
}
