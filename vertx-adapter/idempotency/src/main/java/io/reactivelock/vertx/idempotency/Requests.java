package io.reactivelock.vertx.idempotency;

import io.reactivelock.idempotency.IdempotencyOptions;
import io.reactivelock.idempotency.internal.Attempt;
import io.reactivelock.idempotency.internal.Keys;
import io.reactivelock.idempotency.internal.Problem;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.auth.User;
import io.vertx.ext.web.RoutingContext;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The key, the caller and the fingerprint of a request. An unfit request throws a {@link Problem}. */
final class Requests {
    /** The default caller. */
    static final Function<RoutingContext, @Nullable String> SUBJECT = Requests::subject;

    private Requests() {}

    /** Returns the attempt of a request, or empty if the request has no key and needs none. */
    static Optional<Attempt> attempt(
            RoutingContext context, IdempotencyOptions options, Function<RoutingContext, @Nullable String> caller) {
        HttpServerRequest request = context.request();
        String method = request.method().name();
        if (!options.methods().contains(method)) {
            return Optional.empty();
        }
        // checked without a key too, so that a route that cannot serve keys fails in its first test
        Buffer body = body(context);
        return Keys.parse(options, request.headers().getAll(Keys.HEADER)).map(key -> {
            String target = request.query() == null ? request.path() : request.path() + "?" + request.query();
            String type = Objects.toString(request.getHeader("Content-Type"), "");
            String name = caller.apply(context);
            boolean namesTenant = name != null && caller != SUBJECT;
            String host = namesTenant || request.authority() == null
                    ? null
                    : request.authority().host();
            return new Attempt(
                    options,
                    name,
                    key,
                    new Attempt.Request(method, target, type, request.headers(), body::getBytes, host, null));
        });
    }

    private static Buffer body(RoutingContext context) {
        if (!context.body().available()) {
            throw Problem.misuse("The route needs a BodyHandler before the handler for the Idempotency-Key.");
        }
        Buffer body = context.body().buffer();
        if (body != null && body.length() > 0) {
            return body;
        }
        // a BodyHandler keeps the bytes of a URL-encoded form, but not those of a multipart form
        if (context.request().bytesRead() > 0) {
            throw Problem.unsupportedBody("This route cannot compare multipart bodies. Send another type of body.");
        }
        return Buffer.buffer();
    }

    /** A user without a subject must not fall into the scope that all anonymous callers share. */
    private static @Nullable String subject(RoutingContext context) {
        User user = context.user();
        if (user != null && user.subject() == null) {
            throw Problem.misuse(
                    "The user has no subject, so the handler for the Idempotency-Key needs a caller function.");
        }
        return user == null ? null : user.subject();
    }
}
