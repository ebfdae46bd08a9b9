package io.reactivelock.generated.programs;

import io.smallrye.mutiny.Uni;
import io.vertx.core.Context;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.hibernate.reactive.mutiny.Mutiny;
import reactor.core.publisher.Mono;

/** Native queries, which return to the work's context first, as Hibernate demands. */
record HibernateStatements(Mutiny.SessionFactory factory, Mutiny.Session session, Context context)
        implements Statements {
    @Override
    public Mono<Void> text(String sql) {
        return sent(lent -> lent.createNativeQuery(sql).executeUpdate());
    }

    /** Forms other than a text find their session as Panache does, so a late one could get a new session. */
    @Override
    public Mono<Void> write(Form form, Ledger.Write write) {
        return form == Form.TEXT
                ? text(write.text())
                : sent(lent -> factory.withTransaction(
                        current -> current.createNativeQuery(write.text()).executeUpdate()));
    }

    /** Builds the query before the work ends. Only the gate of its connection can then stop it. */
    @Override
    public Mono<Mono<Void>> split(Form form, Ledger.Write write) {
        Uni<Mutiny.Query<Object>> query = Uni.createFrom().item(() -> session.createNativeQuery(write.text()));
        return Unis.toMono(Unis.on(context, query)).map(built -> sent(lent -> built.executeUpdate()));
    }

    /** A session has no method that ends its transaction. */
    @Override
    public Mono<Void> call(ConnectionCall call) {
        return sent(lent -> call == ConnectionCall.CLOSE
                ? lent.close()
                : lent.withTransaction(transaction -> Uni.createFrom().voidItem()));
    }

    private Mono<Void> sent(Function<Mutiny.Session, Uni<?>> operation) {
        return Unis.toMono(Unis.on(
                context,
                Uni.createFrom().deferred(() -> operation.apply(session).replaceWithVoid())));
    }

    @Override
    public Executor replies() {
        return task -> context.runOnContext(nothing -> task.run());
    }
}
