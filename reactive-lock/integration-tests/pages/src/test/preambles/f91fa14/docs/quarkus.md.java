import io.reactivelock.*;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.mutiny.*;
import io.reactivelock.redis.*;
import io.smallrye.mutiny.Uni;
import jakarta.enterprise.context.*;
import jakarta.enterprise.inject.Disposes;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.*;
import jakarta.ws.rs.*;
import jakarta.ws.rs.core.*;
import java.time.Duration;

interface Stock {
    Uni<Long> sell(String sku, FencingToken token);
}
