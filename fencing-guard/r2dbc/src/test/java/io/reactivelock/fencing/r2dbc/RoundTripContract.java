package io.reactivelock.fencing.r2dbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.testservers.TcpProxy;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

/** Upper bounds for the round trips of each call, on a connection that has served this call before. */
@SuppressWarnings("this-escape") // the fields use only final methods of the base
public abstract class RoundTripContract<D extends GuardDatabase> extends GuardContract<D> {
    private final Limits limits;
    private final TcpProxy proxy = proxy();
    private final GuardSubject distant = behind(proxy, 1);

    /** The most round trips for one driver and database. A call with work counts the work's one statement too. */
    public record Limits(int advance, int update, int write, int writeOnce, int once) {}

    protected RoundTripContract(GuardPair<D> pair, Limits limits) {
        super(pair);
        this.limits = limits;
    }

    @Test
    void noCallExceedsItsRoundTrips() {
        database.execute("INSERT INTO balance VALUES ('" + resource + "', 0, 0)");
        String update = "UPDATE balance SET amount = amount + 1 WHERE resource = $1";
        OnceSubject once = distant.once(resource);

        assertThat(new RoundTrips(proxy)
                        .fewest(
                                2,
                                () -> borrowing(
                                        distant, session -> insert(session).then(insert(session)))))
                .describedAs("the control with two statements")
                .isGreaterThanOrEqualTo(2);
        assertAtMost("advance", limits.advance(), () -> distant.advance(resource, first));
        assertAtMost("update", limits.update(), () -> distant.update(resource, first, update, resource));
        assertAtMost("write", limits.write(), () -> distant.write(resource, first, this::insert));
        assertAtMost(
                "writeOnce",
                limits.writeOnce(),
                () -> distant.writeOnce(resource, first, Database.resource(), this::insert));
        assertAtMost("Once.run", limits.once(), () -> once.run(Database.resource(), this::insert));
    }

    private void assertAtMost(String name, int limit, Supplier<Mono<?>> call) {
        int trips = new RoundTrips(proxy).fewest(limit, call);
        System.out.println("round trips of " + name + ": " + trips);
        assertThat(trips).describedAs(name).isBetween(1, limit);
    }
}
