package io.reactivelock.network;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class JudgesTest {

    private static final String COUNTER = Service.REACTOR_ON_ETCD.name();
    private static final String CONTROL = Service.UNGUARDED.counters("a").get(0);

    @Test
    void theLedgerFindsEachKindOfDamage() {
        List<Call> calls = List.of(
                new Call("kept", COUNTER, Outcome.WRITTEN, 0),
                new Call("missing", COUNTER, Outcome.WRITTEN, 0),
                new Call("denied", COUNTER, Outcome.NOT_WRITTEN, 0),
                new Call("open", COUNTER, Outcome.OPEN, 0));
        List<Ledger.Row> journal = List.of(
                new Ledger.Row("kept", COUNTER, 1),
                new Ledger.Row("denied", COUNTER, 2),
                new Ledger.Row("open", COUNTER, 2),
                new Ledger.Row("first", CONTROL, 1),
                new Ledger.Row("second", CONTROL, 1));

        assertThat(Ledger.of(calls, journal)).isEqualTo(new Ledger(1, 1, 1, 1, 1));
    }

    @Test
    void aStallOfOneCounterShowsAmongBusyOnes() {
        List<Call> calls = Service.guardedCounters("a")
                .flatMap(counter -> LongStream.range(1, 60)
                        .mapToObj(second -> new Call(
                                "",
                                counter,
                                counter.equals(COUNTER) && second > 20 ? Outcome.OPEN : Outcome.WRITTEN,
                                nanos(second))))
                .toList();

        assertThat(Stall.longest("a", calls, 0, nanos(60))).isEqualTo(new Stall("a", COUNTER, Duration.ofSeconds(40)));
    }

    private static long nanos(long seconds) {
        return Duration.ofSeconds(seconds).toNanos();
    }
}
