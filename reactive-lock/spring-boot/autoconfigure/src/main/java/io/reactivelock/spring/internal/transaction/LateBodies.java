package io.reactivelock.spring.internal.transaction;

import io.reactivelock.spring.internal.pools.FencedPools;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.reactivestreams.Publisher;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.ReactiveAdapter;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.http.ResponseEntity;
import org.springframework.http.codec.HttpMessageWriter;
import org.springframework.web.reactive.function.server.EntityResponse;
import org.springframework.web.reactive.function.server.RenderingResponse;
import org.springframework.web.reactive.function.server.ServerResponse;
import org.springframework.web.reactive.result.view.ViewResolver;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/**
 * Marks a response body that WebFlux subscribes to after the release of the lock, so that pools reject its writes. The
 * rest of the response stays unmarked, because it can save the web session. Requires WebFlux.
 */
final class LateBodies {
    static final String RESPONSE = "org.springframework.web.reactive.function.server.ServerResponse";

    private static final Set<String> WITH_CONTEXT =
            Set.of(Mono.class.getName(), Flux.class.getName(), "kotlinx.coroutines.flow.Flow");

    private LateBodies() {}

    private record Writers(List<HttpMessageWriter<?>> messageWriters, List<ViewResolver> viewResolvers)
            implements ServerResponse.Context {}

    @SuppressWarnings("unchecked") // the result keeps its public type
    static <T> T mark(T result, String lock) {
        return (T)
                switch (result) {
                    case ResponseEntity<?> entity
                    when entity.getClass() == ResponseEntity.class -> withMarkedBody(entity, lock);
                    case EntityResponse<?> response ->
                        ReactiveAdapterRegistry.getSharedInstance().getAdapter(null, response.entity()) == null
                                ? response
                                : withMarkingWriters(EntityResponse.class, response, lock);
                    case ServerResponse response
                    when !(response instanceof RenderingResponse)
                            && response.getClass().getName().startsWith("org.springframework.") ->
                        withMarkingWriters(ServerResponse.class, response, lock);
                    default -> result;
                };
    }

    /** Another type of publisher has no Context, or cannot be rebuilt. */
    private static ResponseEntity<?> withMarkedBody(ResponseEntity<?> entity, String lock) {
        Object body = entity.getBody();
        ReactiveAdapter adapter = body == null
                ? null
                : ReactiveAdapterRegistry.getSharedInstance().getAdapter(null, body);
        return adapter == null
                        || !WITH_CONTEXT.contains(adapter.getReactiveType().getName())
                ? entity
                : ResponseEntity.status(entity.getStatusCode())
                        .headers(entity.getHeaders())
                        .body(adapter.fromPublisher(marked(adapter.toPublisher(body), lock)));
    }

    /** A response hides its publisher in a {@code BodyInserter}, which passes it to one of the message writers. */
    private static Object withMarkingWriters(Class<?> type, ServerResponse response, String lock) {
        return intercept(type, response, "writeTo", arguments -> {
            ServerResponse.Context context = (ServerResponse.Context) arguments[1];
            List<HttpMessageWriter<?>> writers = context.messageWriters().stream()
                    .<HttpMessageWriter<?>>map(writer -> intercept(
                            HttpMessageWriter.class,
                            writer,
                            "write",
                            write -> write[0] = marked((Publisher<?>) write[0], lock)))
                    .toList();
            arguments[1] = new Writers(writers, context.viewResolvers());
        });
    }

    private static <T> T intercept(Class<T> type, Object target, String name, Consumer<Object[]> changeArguments) {
        return type.cast(
                Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (_, called, arguments) -> {
                    if (called.getName().equals(name)) {
                        changeArguments.accept(arguments);
                    }
                    return AopUtils.invokeJoinpointUsingReflection(target, called, arguments);
                }));
    }

    private static Publisher<?> marked(Publisher<?> body, String lock) {
        Context mark = Context.of(
                FencedPools.AFTER_RELEASE,
                "a response body writes after lock '" + lock + "' was released;"
                        + " finish the write first, as in write.flatMap(ServerResponse.ok()::bodyValue)");
        return body instanceof Mono<?> one
                ? one.contextWrite(mark)
                : Flux.from(body).contextWrite(mark);
    }
}
