package io.reactivelock.generated.statements;

import io.reactivelock.FencingToken;

/** The control: a guard without a scanner, which removes semicolons even from literals, and appends its condition. */
record AppendingWriter(Writer session) implements Writer {
    @Override
    public void prepare(FencingToken token) {
        session.prepare(token);
    }

    @Override
    public long unguarded(Sql sql) {
        return session.unguarded(sql);
    }

    @Override
    public long update(FencingToken token, Sql sql) {
        boolean isCurrent = !token.equals(Fuzzer.STALE);
        long rows = unguarded(new Sql(sql.text().replace(";", "") + " AND " + isCurrent, sql.values()));
        if (rows == 0 && !isCurrent) {
            throw new IllegalStateException("the token is stale");
        }
        return rows;
    }

    @Override
    public void close() {
        session.close();
    }
}
