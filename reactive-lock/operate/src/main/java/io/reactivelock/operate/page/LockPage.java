package io.reactivelock.operate.page;

import io.reactivelock.CheckReturnValue;
import io.reactivelock.Holder;
import io.reactivelock.operate.LockOperations;
import io.reactivelock.operate.Revocation;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;

/**
 * The web page of one lock store, for any HTTP server. The page has a single address, at any path. A host passes each
 * request to {@link #respond}: a GET for the document, GETs for JSON, and a POST for each revocation. Every request but
 * the first has a query. The browser polls for updates.
 *
 * <p>The host authenticates each request, and states the caller's permissions in a {@link PageViewer}. The JSON is
 * private to the page, and can change in any version.
 *
 * <p>Create one page for each store, because its viewers share one pass over the locks. The page stops reading the
 * store a few seconds after the last viewer has left, so it needs no closing. Replies arrive on the threads of the
 * driver or the scheduler, which must not block. Thread-safe.
 */
@CheckReturnValue
public final class LockPage {
    private final LockOperations operations;
    private final Document document;
    private final List<LockSource> sources;
    private final ClientInfoCache clients;
    private final OverviewOnDemand overview;
    private final RequestLimit lookups = new RequestLimit(32, "look-ups");
    private final RequestLimit searches = new RequestLimit(4, "searches");
    private final RequestLimit revocations = new RequestLimit(64, "revocations");
    private final Map<String, Disposable> waits = new ConcurrentHashMap<>();

    private LockPage(LockOperations operations, String store) {
        this.operations = operations;
        document = new Document(store);
        sources = LockSource.allOf(operations);
        clients = new ClientInfoCache(sources.get(0));
        overview = new OverviewOnDemand(sources, clients);
    }

    /**
     * Creates the page of a store. The first call reads the page's resources, so make it where blocking is allowed.
     *
     * @param operations the store, with its guard if it has one
     * @param store the store in words, for the heading. Every viewer sees it, so leave passwords out
     * @return the page
     */
    public static LockPage create(LockOperations operations, String store) {
        return new LockPage(Objects.requireNonNull(operations, "operations"), Objects.requireNonNull(store, "store"));
    }

    /**
     * Answers any request to the page's address. It refuses a POST from another site, and one that is not JSON.
     * Cancelling stops a read, but a revocation goes on.
     *
     * @param request the request
     * @param viewer the caller's permissions
     * @return the reply; never empty. Its status is 202 for a revocation that is still running, 400 for bad input, 403
     *     for a missing permission, 502 for a failure of the store or the guard, and 503 for too many requests
     */
    public Mono<PageReply> respond(PageRequest request, PageViewer viewer) {
        Objects.requireNonNull(request, "request");
        return answered(viewer, () -> switch (request.method()) {
            case "GET" -> get(request, viewer);
            case "POST" -> post(request, viewer);
            default -> refused(405, "the method must be GET or POST");
        });
    }

    private Mono<PageReply> get(PageRequest request, PageViewer viewer) {
        Map<String, String> query = request.parameters();
        return query.containsKey("view") ? read(query, viewer) : Mono.just(PageReply.document(document.html(viewer)));
    }

    private Mono<PageReply> post(PageRequest request, PageViewer viewer) {
        if (request.isCrossSite()) {
            return refused(403, "a revocation must come from the page itself");
        }
        return request.isJson()
                ? revoke(PageJson.parse(request.body()), viewer)
                : refused(415, "a revocation must have the type application/json");
    }

    private Mono<PageReply> read(Map<String, String> query, PageViewer viewer) {
        String view = required(query, "view");
        return view.equals("overview") ? Mono.just(ok(overview(viewer))) : lookUp(view, query, viewer);
    }

    private Mono<PageReply> lookUp(String view, Map<String, String> query, PageViewer viewer) {
        String name = required(query, "name");
        if (viewer.hidesAll() || (view.equals("lock") && viewer.hides(name))) {
            return refused(403, "a masked name cannot be looked up");
        }
        Lookups reads = new Lookups(source(query), clients, viewer);
        return switch (view) {
            case "lock" -> lookups.admit(() -> reads.detail(name).map(LockPage::ok));
            case "rows" ->
                lookups.admit(() -> reads.rows(List.of(name.split("\n", -1))).map(LockPage::ok));
            case "find" ->
                searches.admit(() -> reads.find(name, query.get("cursor")).map(LockPage::ok));
            default -> refused(400, "the view must be overview, lock, rows or find");
        };
    }

    private Mono<PageReply> revoke(Map<String, String> fields, PageViewer viewer) {
        String operator = viewer.operator();
        if (operator == null) {
            return refused(403, "this page is read-only");
        }
        String name = required(fields, "name");
        if (viewer.hides(name)) {
            return refused(403, "a masked name cannot be revoked");
        }
        Holder holder = Holder.parse(required(fields, "holder"));
        long token = token(fields);
        LockSource source = source(fields);
        List<String> resources = List.of(fields.getOrDefault("resources", name).split("\n", -1));
        if (resources.stream().anyMatch(viewer::hides)) {
            return refused(403, "a masked name cannot be fenced off");
        }
        if (fields.containsKey("resources") && !source.operations().hasGuard()) {
            return refused(400, "resources need a guard");
        }
        Revocation revocation = Revocation.of(name, holder, token, required(fields, "reason"))
                .by(operator)
                .resources(resources);
        Revocation chosen = switch (fields.getOrDefault("release", "lease")) {
            case "lease" -> revocation;
            case "now" -> revocation.withoutWaiting();
            default -> throw new IllegalArgumentException("the release must be lease or now");
        };
        String grant = source.kind() + " " + token + " " + name;
        return new PageRevocation(source, viewer).start(chosen, grant, revocations, waits);
    }

    private PageJson overview(PageViewer viewer) {
        return overview.look()
                .json(viewer)
                .put("canList", operations.canList())
                .put("hasNotes", operations.hasNotes())
                .put("hasPermits", sources.size() > 1)
                .put("masked", viewer.hidesAll())
                .put("operator", viewer.operator())
                .put("hint", viewer.hint());
    }

    private LockSource source(Map<String, String> values) {
        String kind = values.getOrDefault("kind", LockSource.LOCK);
        return sources.stream()
                .filter(source -> source.kind().equals(kind))
                .findFirst()
                .orElseThrow(
                        () -> new IllegalArgumentException("the kind must be lock, or permits if the store has them"));
    }

    private static long token(Map<String, String> fields) {
        try {
            return Long.parseLong(required(fields, "token"));
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("the token must be a whole number of 64 bits", e);
        }
    }

    private static String required(Map<String, String> values, String key) {
        String value = values.get(key);
        if (value == null) {
            throw new IllegalArgumentException("the request must have a " + key);
        }
        return value;
    }

    private static Mono<PageReply> answered(PageViewer viewer, Supplier<Mono<PageReply>> reply) {
        Objects.requireNonNull(viewer, "viewer");
        return Mono.defer(reply)
                .onErrorResume(failure -> failure instanceof IllegalArgumentException
                        ? refused(400, String.valueOf(failure.getMessage()))
                        : refused(502, viewer.explain(failure)))
                .onErrorStop(); // G11
    }

    private static PageReply ok(PageJson json) {
        return PageReply.json(200, json);
    }

    private static Mono<PageReply> refused(int status, String message) {
        return Mono.just(PageReply.error(status, message));
    }
}
