import io.reactivelock.*;
import io.reactivelock.mutiny.*;
import io.reactivelock.redis.*;
import io.smallrye.mutiny.*;
import java.time.Duration;

abstract class Preamble {
    int order;
    abstract Uni<Receipt> charge(int order, FencingToken... token);
    abstract Multi<Row> copyRows();
    abstract Uni<Boolean> runThenRelease(MutinyLease lease);
}

record Receipt() {}

record Row() {}
