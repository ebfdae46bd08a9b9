package io.reactivelock.fencing.internal.postgresql;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.session.FenceCall;

/** Shows the SQL of this package to the tests that run it on a server. */
public final class SentSql {
    public static final String COMMIT = PostgresCalls.commit(true);

    private static final PostgresCalls CALLS = PostgresCalls.create(FencingGuardOptions.defaults());

    private SentSql() {}

    public static FenceCall update(String resource, FencingToken token, String sql) {
        return CALLS.update(resource, token, sql);
    }
}
