package io.reactivelock.fencing.internal.postgresql;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.internal.Fences;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.postgresql.internal.FenceCall;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import reactor.core.publisher.Mono;

/**
 * Joins the same call for several resources into one query, which locks their fences in the order of the list. It uses
 * CASE, because the server may evaluate the operands of AND in any order. Stateless. (E15)
 */
final class OrderedCalls {
    private OrderedCalls() {}

    /**
     * Returns a query that evaluates a condition with the parameters of each call. It stops at the first result that is
     * false, and returns whether all were true.
     *
     * @param prefix the statements that precede the query in the same request
     */
    static FenceCall whileTrue(String prefix, String condition, List<FenceCall> calls) {
        StringBuilder sql = new StringBuilder(prefix).append("SELECT CASE");
        List<Object> parameters = new ArrayList<>();
        for (FenceCall call : calls) {
            ParameterRewriter.appendRenumbered(sql.append(" WHEN "), condition, parameters.size());
            sql.append(" IS NOT TRUE THEN false");
            parameters.addAll(call.parameters());
        }
        String description = Fences.describe(calls.get(0).what(), calls.size());
        return new FenceCall(description, sql.append(" ELSE true END").toString(), 0, parameters);
    }

    /** Joins queries that return a boolean. A single one stays as it is. */
    static FenceCall ofTests(List<FenceCall> calls) {
        return calls.size() == 1
                ? calls.get(0)
                : whileTrue("", "(" + calls.get(0).sql() + ")", calls);
    }

    /** Sends queries that return void or fail as one, and fails unless the server has run all of them. */
    static Mono<Reply> check(List<FenceCall> calls, Function<FenceCall, Mono<Reply>> send) {
        FenceCall all = ofChecks(calls);
        Mono<Reply> sent = send.apply(all);
        return calls.size() == 1
                ? sent
                : sent.doOnNext(reply -> {
                    if (!reply.isTrue()) {
                        String message =
                                ": a routine of the guard returned null, so later locks were not checked; run the guard's script again";
                        throw new FencingGuardException(Kind.PERMANENT, all.what() + message, null);
                    }
                });
    }

    /** Joins queries that return void or fail. A single one stays as it is. */
    private static FenceCall ofChecks(List<FenceCall> calls) {
        return calls.size() == 1
                ? calls.get(0)
                : whileTrue("", "((" + calls.get(0).sql() + ") IS NOT NULL)", calls);
    }
}
