package io.reactivelock.fencing.internal;

/** A statement or a batch that an application sends on its own connection. */
public record UserStatement(StatementKind kind, CharSequence sql) {
    /** A request without SQL of the application, such as a savepoint. */
    public static final UserStatement NONE = new UserStatement(StatementKind.READ, "");

    /** Returns a batch that ends with the next statement. It takes over this batch's text, which can be long. */
    public UserStatement and(UserStatement next) {
        StringBuilder batch = sql instanceof StringBuilder text ? text : new StringBuilder(sql);
        return new UserStatement(kind.and(next.kind), batch.append(';').append(next.sql));
    }
}
