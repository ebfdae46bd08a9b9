package io.reactivelock.operate.page;

import io.reactivelock.operate.Revocation;
import io.reactivelock.operate.RevokeStep;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * One revocation from the page. It runs on its own subscription, so it goes on if the browser leaves. A slow one is
 * answered with the steps so far, before a proxy gives up, and the browser then follows the lock itself.
 */
final class PageRevocation {
    private static final Logger LOG = Loggers.getLogger(LockPage.class);
    static final Duration REPLY_TIME = Duration.ofSeconds(20);

    private final List<RevokeStep> steps = new CopyOnWriteArrayList<>();
    private final Sinks.One<PageReply> reply = Sinks.one();
    private final LockSource source;
    private final PageViewer viewer;

    PageRevocation(LockSource source, PageViewer viewer) {
        this.source = source;
        this.viewer = viewer;
    }

    /**
     * @param waits the revocations that wait for the end of a lease, by their grant. Such a wait can last for hours, so
     *     it leaves the limit, and replaces an earlier wait for its grant
     */
    Mono<PageReply> start(Revocation revocation, String grant, RequestLimit limit, Map<String, Disposable> waits) {
        Disposable.Swap running = Disposables.swap();
        Mono<PageReply> work = source.operations()
                .revoke(revocation)
                .doOnNext(step -> {
                    steps.add(step);
                    if (step.kind() == RevokeStep.Kind.WAITING) {
                        reply.tryEmitValue(reply(202, null));
                        Optional.ofNullable(waits.put(grant, running)).ifPresent(Disposable::dispose);
                    } else if (step.kind() == RevokeStep.Kind.RELEASED) {
                        Optional.ofNullable(waits.remove(grant))
                                .filter(wait -> !wait.equals(running))
                                .ifPresent(Disposable::dispose);
                    }
                })
                .then(Mono.fromSupplier(() -> reply(200, null)))
                .onErrorResume(failure -> {
                    LOG.warn("a revocation from the page has stopped; repeat it to finish it", failure);
                    return Mono.just(reply(502, viewer.explain(failure)));
                })
                .doFinally(end -> waits.remove(grant, running));
        limit.admit(() -> {
                    running.update(work.subscribe(reply::tryEmitValue, reply::tryEmitError));
                    return reply.asMono();
                })
                .subscribe(reply::tryEmitValue, reply::tryEmitError);
        return reply.asMono()
                .timeout(
                        REPLY_TIME,
                        Mono.fromSupplier(() -> reply(202, null)),
                        source.operations().scheduler());
    }

    private PageReply reply(int status, @Nullable String error) {
        List<PageJson> done = steps.stream()
                .map(step -> new PageJson()
                        .put("kind", step.kind().name().toLowerCase(Locale.ROOT))
                        .put("message", step.message()))
                .toList();
        return PageReply.json(status, new PageJson().put("steps", done).put("error", error));
    }
}
