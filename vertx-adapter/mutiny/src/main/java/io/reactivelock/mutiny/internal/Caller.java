package io.reactivelock.mutiny.internal;

import io.reactivelock.shared.internal.Warnings;
import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import io.smallrye.mutiny.infrastructure.Infrastructure;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/**
 * The place where a call was subscribed. On the context of a Vert.x event loop, the call's work and its result return
 * to that context, which Hibernate Reactive and the request scope of Quarkus need. Elsewhere, and under
 * {@code await()}, no thread changes.
 */
public final class Caller {
    private static final String VERTX = "io.vertx.core.Context";
    private static final boolean HAS_VERTX = Libraries.find(VERTX).isPresent();
    private static final Caller ANYWHERE = new Caller(null);
    private static final Set<String> BLOCKING =
            Set.of("io.smallrye.mutiny.operators.uni.UniBlockingAwait", "io.smallrye.mutiny.helpers.BlockingIterable");

    /** These options spare the JVM the lookup of each frame's method, and the test for reflection. */
    private static final StackWalker STACK = StackWalker.getInstance(
            Set.of(StackWalker.Option.DROP_METHOD_INFO, StackWalker.Option.SHOW_REFLECT_FRAMES));

    private final @Nullable EventLoop loop;

    private Caller(@Nullable EventLoop loop) {
        this.loop = loop;
    }

    /** Throws or warns if the application's libraries lack a part on which this class relies. */
    public static void checkLibraries() {
        if (!HAS_VERTX) {
            if (Libraries.isOnlyInApplication(VERTX)) {
                Warnings.logOnce("The class loader of reactive-lock-mutiny cannot see Vert.x, so a call leaves its"
                        + " context, and a lock inside a transaction is not rejected."
                        + " Load both with one class loader.");
            }
            return;
        }
        if (BLOCKING.stream().anyMatch(name -> Libraries.find(name).isEmpty())) {
            Warnings.logOnce("This version of Mutiny hides its blocking calls, so await() for a lock on a Vert.x"
                    + " event loop will hang. Subscribe without await(), or use Mutiny 3.3.");
        }
        HibernateSessions.checkLibraries();
    }

    /** Returns a caller on a copy of the current Vert.x context, without the local data whose keys pass the test. */
    public static Caller onCopy(Predicate<Object> isLeftOut) {
        return new Caller(EventLoop.copyOfCurrent(isLeftOut));
    }

    /** Runs a task at a caller from {@link #onCopy}, and at once if this thread is its event loop. */
    public void now(Runnable task) {
        Objects.requireNonNull(loop).enter(task);
    }

    /** Queues a task at a caller from {@link #onCopy}. */
    public void later(Runnable task) {
        Objects.requireNonNull(loop).later(task);
    }

    /** Builds a call for the caller of each subscription, and returns its signals to that caller. */
    public static <T> Uni<T> uni(Function<Caller, Mono<T>> call) {
        return uni(call, dropped -> {});
    }

    /** Like {@link #uni(Function)}, and hands over an item whose subscriber has cancelled while it was on its way. */
    public static <T> Uni<T> uni(Function<Caller, Mono<T>> call, Consumer<T> onDropped) {
        return Bridge.uni(Mono.defer(() -> {
            Caller caller = current();
            return caller.onEventLoop(call.apply(caller), onDropped);
        }));
    }

    /**
     * Like {@link #uni(Function)}, but reuses the caller of an enclosing call on this event loop, which saves a search
     * of the stack. A call that needs the event loop for its replies cannot be awaited there anyway.
     */
    public static <T> Uni<T> nestedUni(Function<Caller, Mono<T>> call) {
        return Bridge.uni(Mono.deferContextual(context -> {
            Caller outer = context.getOrDefault(Caller.class, null);
            Caller caller = outer != null && outer.loop != null && outer.loop.isCurrent() ? outer : current();
            return caller.onEventLoop(call.apply(caller), dropped -> {});
        }));
    }

    public static <T> Multi<T> multi(Function<Caller, Flux<T>> call) {
        return Bridge.multi(Flux.defer(() -> {
            Caller caller = current();
            return caller.onEventLoop(call.apply(caller));
        }));
    }

    /** Calls the function, and subscribes to its result and cancels it, at this caller. */
    public <T> Mono<T> work(Supplier<Uni<? extends T>> work) {
        return loop == null ? Bridge.mono(work.get()) : onEventLoop(Mono.defer(() -> start(work)), v -> {});
    }

    /** Signals anything that the function throws. Reactor would rethrow an {@code Error}, and the call would hang. */
    private static <T> Mono<T> start(Supplier<Uni<? extends T>> work) {
        try {
            return Bridge.mono(work.get());
        } catch (Throwable e) {
            return Mono.<T>error(e).hide();
        }
    }

    public <T> Flux<T> workMany(Supplier<Multi<? extends T>> work) {
        return loop == null
                ? Bridge.flux(work.get())
                : onEventLoop(Bridge.flux(Multi.createFrom().deferred(work)));
    }

    /** Stores this caller in the Context of a call, for {@link #ofCall} and {@link #nestedUni}. */
    public Context register(Context context) {
        return context.put(Caller.class, this);
    }

    /** Runs work like {@link #work}, at the caller that has registered for the surrounding call. */
    public static <T> Mono<T> ofCall(Supplier<Uni<? extends T>> work) {
        return Mono.deferContextual(context -> context.get(Caller.class).<T>work(work));
    }

    /** Like {@link #ofCall}, for a stream. */
    public static <T> Flux<T> ofCallMany(Supplier<Multi<? extends T>> work) {
        return Flux.deferContextual(context -> context.get(Caller.class).<T>workMany(work));
    }

    /**
     * Emits the state of the Hibernate Reactive sessions on the current Vert.x context, also on a worker thread or
     * under {@code await()}.
     */
    public Mono<SessionState> sessionState() {
        return HAS_VERTX ? HibernateSessions.state() : Mono.just(SessionState.NONE);
    }

    private <T> Mono<T> onEventLoop(Mono<T> source, Consumer<T> onDropped) {
        return loop == null ? source : Mono.fromDirect(new EventLoopPublisher<>(source, loop, onDropped));
    }

    private <T> Flux<T> onEventLoop(Flux<T> source) {
        return loop == null ? source : new EventLoopPublisher<>(source, loop, dropped -> {});
    }

    private static Caller current() {
        EventLoop loop = HAS_VERTX ? EventLoop.current() : null;
        return loop == null || isAwaited() ? ANYWHERE : new Caller(loop);
    }

    /**
     * Tells whether the subscriber is about to block this thread, so that no signal could return to it. Only the stack
     * shows that. Quarkus forbids blocking an event loop, so the search is skipped there.
     */
    private static boolean isAwaited() {
        return Infrastructure.canCallerThreadBeBlocked()
                && STACK.walk(frames -> frames.anyMatch(frame -> BLOCKING.contains(frame.getClassName())));
    }
}
