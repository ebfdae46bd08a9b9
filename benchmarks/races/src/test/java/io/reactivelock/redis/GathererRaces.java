package io.reactivelock.redis;

import static org.openjdk.jcstress.annotations.Expect.ACCEPTABLE;

import io.lettuce.core.RedisException;
import io.lettuce.core.api.StatefulRedisConnection;
import io.reactivelock.Holder;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.openjdk.jcstress.annotations.Actor;
import org.openjdk.jcstress.annotations.Arbiter;
import org.openjdk.jcstress.annotations.JCStressTest;
import org.openjdk.jcstress.annotations.Outcome;
import org.openjdk.jcstress.annotations.State;
import org.openjdk.jcstress.infra.results.L_Result;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.scheduler.Schedulers;

/**
 * Races in the queue of unsent Redis operations while the connection is refused. Each operation must get its error
 * exactly once. The backend's tests cover races on an open connection, with real servers.
 */
public final class GathererRaces {
    private static final String ALL_TOLD = "first told, second told";
    private static final String FIRST_LEFT = "first not told, second told";

    private GathererRaces() {}

    /** One operation, and the number of errors that it has received. */
    private static final class Caller extends BaseSubscriber<Boolean> {
        private final AtomicInteger told = new AtomicInteger();

        @Override
        protected void hookOnError(Throwable e) {
            told.incrementAndGet();
        }

        @Override
        public String toString() {
            int times = told.get();
            return times == 0 ? "not told" : times == 1 ? "told" : "told " + times + " times";
        }
    }

    /** A connection that is being opened, and two callers. */
    @State
    public static class Connecting {
        private static final RedisScript SCRIPT = RedisScript.load("lock.lua");

        private final CompletableFuture<StatefulRedisConnection<String, String>> connection = new CompletableFuture<>();
        private final CommandBatcher gatherer = new CommandBatcher(
                LazyConnection.owned("a server", () -> connection),
                MasterCheck.trusting(),
                new EvictionPolicy(),
                ScriptKeys.ofLocks(new AtomicReference<>(RedisTopology.ONE_MASTER), "races", null),
                SCRIPT,
                Schedulers.parallel());
        private final Caller first = new Caller();
        private final Caller second = new Caller();

        final void firstAsks() {
            ask(first);
        }

        final void secondAsks() {
            ask(second);
        }

        private void ask(Caller caller) {
            LockCommand.of(gatherer, LockCommand.Template.of("", ScriptFormat::isDone), "a", new Holder(1, 1))
                    .subscribe(caller);
        }

        void firstCancels() {
            first.cancel();
        }

        final void refuse() {
            connection.completeExceptionally(new RedisException("refused"));
        }

        void outcome(L_Result result) {
            result.r1 = "first " + first + ", second " + second;
        }
    }

    /** The server refuses each attempt at once. */
    @State
    public static class Refused extends Connecting {
        public Refused() {
            refuse();
        }
    }

    /** Both callers wait for the connection. */
    @State
    public static class BothWait extends Connecting {
        public BothWait() {
            firstAsks();
            secondAsks();
        }
    }

    @JCStressTest
    @Outcome(id = ALL_TOLD, expect = ACCEPTABLE, desc = "Each caller gets the error of the refused connection.")
    public static class RequestMeetsRequest {
        @Actor
        public void first(Refused server) {
            server.firstAsks();
        }

        @Actor
        public void second(Refused server) {
            server.secondAsks();
        }

        @Arbiter
        public void outcome(Refused server, L_Result result) {
            server.outcome(result);
        }
    }

    @JCStressTest
    @Outcome(
            id = ALL_TOLD,
            expect = ACCEPTABLE,
            desc = "A caller that asks during the failure gets the error of this attempt or the next.")
    public static class RequestMeetsRefusal {
        @Actor
        public void requests(Connecting server) {
            server.firstAsks();
            server.secondAsks();
        }

        @Actor
        public void refusal(Connecting server) {
            server.refuse();
        }

        @Arbiter
        public void outcome(Connecting server, L_Result result) {
            server.outcome(result);
        }
    }

    @JCStressTest
    @Outcome(id = ALL_TOLD, expect = ACCEPTABLE, desc = "The cancel came too late to matter.")
    @Outcome(
            id = FIRST_LEFT,
            expect = ACCEPTABLE,
            desc = "The cancelled caller gets no error, and the other does. // A3")
    public static class CancelMeetsRefusal {
        @Actor
        public void cancel(BothWait server) {
            server.firstCancels();
        }

        @Actor
        public void refusal(BothWait server) {
            server.refuse();
        }

        @Arbiter
        public void outcome(BothWait server, L_Result result) {
            server.outcome(result);
        }
    }
}
