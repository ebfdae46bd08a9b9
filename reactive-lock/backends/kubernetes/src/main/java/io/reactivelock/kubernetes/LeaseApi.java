package io.reactivelock.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.grack.nanojson.JsonObject;
import com.grack.nanojson.JsonParser;
import com.grack.nanojson.JsonParserException;
import com.grack.nanojson.JsonWriter;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.shared.internal.Texts;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.util.Logger;
import reactor.util.Loggers;
import reactor.util.context.Context;

/** The requests for the Leases of one namespace. A call completes empty if its Lease is missing or has changed. */
final class LeaseApi {
    /** Sends the requests of a subscription through a lane of their own, which no other request fills or pauses. */
    static final Context RENEWAL = Context.of(Lane.class, true);

    static final int LEASES_PER_PAGE = 200;
    static final int REQUESTS_AT_A_TIME = 8;
    static final int RENEWALS_AT_A_TIME = 4;
    static final int TRIES_WHEN_THROTTLED = 4;

    private static final String GROUP = "/apis/coordination.k8s.io/v1";
    private static final int FORBIDDEN = 403;
    private static final int TOO_MANY_REQUESTS = 429;
    private static final long LONGEST_PAUSE_SECONDS = 60;
    private static final String THROTTLED = "the API server throttles this client"
            + "; hold fewer locks, or apply the FlowSchema of docs/stores/kubernetes.md";

    private final Logger log = Loggers.getLogger(KubernetesLockBackend.class);
    private final Connections connections;
    private final String namespace;
    private final String leases;
    private final Lane ordinary;
    private final Lane renewals;
    private final Scheduler timer;
    private final AtomicLong nextWarning;

    /** @param next the cursor of the next page, or null after the last */
    record Page(List<LeaseObject> leases, @Nullable String next) {}

    /** @param date the server's time, in whole seconds */
    private record Reply(JsonObject body, Instant date) {
        LeaseObject lease() {
            return new LeaseObject(body, date);
        }
    }

    /** The verbs of RBAC, with their methods and the statuses that mean "missing or changed". */
    @SuppressWarnings("ImmutableEnumChecker") // Set.of is immutable
    private enum Verb {
        PING("reach the API for", "GET"),
        GET("get", "GET", 404),
        LIST("list", "GET"),
        CREATE("create", "POST", 409),
        UPDATE("update", "PUT", 404, 409),
        DELETE("delete", "DELETE", 404, 409);

        final String word;
        final String method;
        final Set<Integer> misses;

        Verb(String word, String method, Integer... misses) {
            this.word = word;
            this.method = method;
            this.misses = Set.of(misses);
        }
    }

    LeaseApi(Connections connections, String namespace, Scheduler timer) {
        this.connections = connections;
        this.namespace = namespace;
        leases = GROUP + "/namespaces/" + namespace + "/leases";
        ordinary = new Lane(REQUESTS_AT_A_TIME, timer);
        renewals = new Lane(RENEWALS_AT_A_TIME, timer);
        this.timer = timer;
        nextWarning = new AtomicLong(timer.now(TimeUnit.NANOSECONDS));
    }

    /** Asks for the description of the API, which every account may read. */
    Mono<Void> ping() {
        return send("", Verb.PING, GROUP, null).then();
    }

    Mono<LeaseObject> get(String name) {
        return send(name, Verb.GET, path(name), null).map(Reply::lease);
    }

    Mono<LeaseObject> create(String name, JsonObject lease) {
        return send(name, Verb.CREATE, leases, lease).map(Reply::lease);
    }

    /** Compares the resourceVersion and the uid in the Lease. Without the uid, it would revive a deleted Lease. */
    Mono<LeaseObject> update(String name, JsonObject lease) {
        return send(name, Verb.UPDATE, path(name), lease).map(Reply::lease);
    }

    Mono<Void> delete(String name, JsonObject preconditions) {
        JsonObject options = new JsonObject();
        options.put("preconditions", preconditions);
        return send(name, Verb.DELETE, path(name), options).then();
    }

    Mono<Page> list(@Nullable String cursor) {
        String query =
                "?limit=" + LEASES_PER_PAGE + (cursor == null ? "" : "&continue=" + URLEncoder.encode(cursor, UTF_8));
        return send("", Verb.LIST, leases + query, null).map(reply -> {
            String next = reply.body.getObject("metadata", new JsonObject()).getString("continue", "");
            List<LeaseObject> items = reply.body.getArray("items").stream()
                    .map(item -> new LeaseObject((JsonObject) item, reply.date))
                    .toList();
            return new Page(items, next.isEmpty() ? null : next);
        });
    }

    private String path(String name) {
        return leases + "/" + LeaseNames.of(name);
    }

    private Mono<Reply> send(String name, Verb verb, String path, @Nullable JsonObject body) {
        String text = body == null ? null : JsonWriter.string(body);
        Mono<HttpResponse<String>> request = connections.exchange(name, verb.method, path, text);
        Mono<HttpResponse<String>> confirmed = request.flatMap(response -> response.statusCode() == FORBIDDEN
                ? requireStarted(name, verb, response).then(request)
                : Mono.just(response));
        return Mono.deferContextual(context -> {
                    Lane lane = context.hasKey(Lane.class) ? renewals : ordinary;
                    return lane.run(confirmed.doOnNext(it -> pause(lane, it)));
                })
                // A throttled request has not run, and its repeat waits for the end of the pause.
                .repeat(TRIES_WHEN_THROTTLED - 1)
                .takeUntil(response -> response.statusCode() != TOO_MANY_REQUESTS)
                .last()
                .filter(response -> !verb.misses.contains(response.statusCode()))
                .map(response -> reply(name, verb, response))
                .onErrorStop(); // G11
    }

    /**
     * A starting server forbids everything until it has loaded its roles. A refusal therefore counts only if it is
     * repeated after the server has said that it is ready. A proxy that hides this path leaves only the repeat. (H22)
     */
    private Mono<Void> requireStarted(String name, Verb verb, HttpResponse<String> refusal) {
        return connections
                .exchange(name, "GET", "/readyz", null)
                .map(HttpResponse::statusCode)
                .filter(status -> status == FORBIDDEN || status == TOO_MANY_REQUESTS || status >= 500)
                .flatMap(status -> Mono.error(new LockBackendException(
                        name,
                        Kind.TRANSIENT,
                        describe(verb, refusal) + "; the API server may still be starting, because /readyz has status "
                                + status,
                        null)));
    }

    /** A refused renewal also pauses the other requests, which leaves the server's capacity to renewals. */
    private void pause(Lane lane, HttpResponse<String> response) {
        response.headers()
                .firstValue("Retry-After")
                .filter(seconds -> seconds.matches("[0-9]{1,9}"))
                .or(() -> response.statusCode() == TOO_MANY_REQUESTS ? Optional.of("1") : Optional.empty())
                .map(seconds -> Duration.ofSeconds(Math.min(Long.parseLong(seconds), LONGEST_PAUSE_SECONDS)))
                .ifPresent(time -> List.of(lane, ordinary).forEach(paused -> paused.pause(time)));
        if (response.statusCode() == TOO_MANY_REQUESTS) {
            warnOfThrottling();
        }
    }

    /** A call that waits for the end of a pause fails as a silence or a lost lease, which would not name the cause. */
    private void warnOfThrottling() {
        long now = timer.now(TimeUnit.NANOSECONDS);
        long due = nextWarning.get();
        if (now - due >= 0 && nextWarning.compareAndSet(due, now + TimeUnit.MINUTES.toNanos(1))) {
            log.warn("Locks in the namespace " + namespace + " are delayed, and can be lost: " + THROTTLED);
        }
    }

    private Reply reply(String name, Verb verb, HttpResponse<String> response) {
        int status = response.statusCode();
        if (status / 100 != 2) {
            throw new LockBackendException(name, kind(verb, status), describe(verb, response), null);
        }
        try {
            String date = response.headers().firstValue("Date").orElse("");
            return new Reply(
                    JsonParser.object().from(response.body()),
                    DateTimeFormatter.RFC_1123_DATE_TIME.parse(date, Instant::from));
        } catch (JsonParserException | DateTimeException e) {
            throw new LockBackendException(name, kind(verb, status), describe(verb, response), null);
        }
    }

    private String describe(Verb verb, HttpResponse<String> response) {
        String advice = switch (response.statusCode()) {
            case FORBIDDEN -> "; docs/stores/kubernetes.md lists the permissions that the account needs";
            case TOO_MANY_REQUESTS -> "; " + THROTTLED;
            default -> "";
        };
        return "cannot " + verb.word + " leases in the namespace " + namespace + ": status " + response.statusCode()
                + ": " + problem(response) + advice;
    }

    private static String problem(HttpResponse<String> response) {
        String text = response.body().strip();
        String foreign = "not a reply of an API server: " + Texts.quoted(text);
        try {
            return response.statusCode() / 100 == 2
                    ? foreign
                    : JsonParser.object().from(text).getString("message", text);
        } catch (JsonParserException e) {
            return foreign;
        }
    }

    private static Kind kind(Verb verb, int status) {
        // 401 also answers a token that has just been rotated.
        if (status == TOO_MANY_REQUESTS || status == 401 || status == 408) {
            return Kind.TRANSIENT;
        }
        if (status >= 300 && status < 500) {
            return Kind.PERMANENT;
        }
        return verb.method.equals("GET") ? Kind.TRANSIENT : Kind.UNKNOWN;
    }

    void close() {
        connections.close();
    }
}
