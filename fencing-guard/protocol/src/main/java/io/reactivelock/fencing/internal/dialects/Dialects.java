package io.reactivelock.fencing.internal.dialects;

import io.reactivelock.fencing.internal.call.CallRunner;
import io.reactivelock.fencing.internal.fence.FencedLeases;
import io.reactivelock.fencing.internal.fence.Fences;
import io.reactivelock.fencing.internal.mysql.MySqlDialect;
import io.reactivelock.fencing.internal.postgresql.PostgresDialect;

/** Creates the statements of a runner's database. The first call in a JVM blocks while it reads a script. */
public final class Dialects {
    private Dialects() {}

    /** Creates the fence statements. */
    public static Fences fences(CallRunner<?> runner) {
        return runner.dialect() instanceof PostgresDialect postgres
                ? postgres.fences(runner)
                : ((MySqlDialect) runner.dialect()).fences(runner);
    }

    /** Creates the leases of a helper such as {@code Once}, which checks enclosing locks but has no guard. */
    public static <C> FencedLeases<C> leases(CallRunner<C> runner) {
        return new FencedLeases<>(runner, fences(runner), _ -> {});
    }
}
