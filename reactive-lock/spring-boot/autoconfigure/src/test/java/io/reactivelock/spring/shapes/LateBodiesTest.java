package io.reactivelock.spring.shapes;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.shapes.TwoPools.Api;
import java.util.List;
import java.util.Objects;
import kotlinx.coroutines.reactive.ReactiveFlowKt;
import kotlinx.coroutines.reactor.ReactorFlowKt;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.http.ResponseEntity;
import org.springframework.http.codec.HttpMessageWriter;
import org.springframework.mock.http.server.reactive.MockServerHttpRequest;
import org.springframework.mock.web.server.MockServerWebExchange;
import org.springframework.web.reactive.function.BodyInserters;
import org.springframework.web.reactive.function.server.HandlerStrategies;
import org.springframework.web.reactive.function.server.ServerResponse;
import org.springframework.web.reactive.result.view.ViewResolver;
import reactor.core.publisher.Mono;

/** WebFlux subscribes to a response's body after the release of the handler's lock, so the body may only read. */
@Tag("full")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class LateBodiesTest {
    @AutoClose
    private final Shops shops = new Shops();

    private final R2dbcShop shop = shops.r2dbc;
    private final Site main = Site.create();

    enum Form {
        PUBLISHER,
        INSERTER,
        ENTITY,
        FLOW
    }

    static class Handler {
        @Locked("handler")
        public <T> Mono<T> respond(Mono<T> response) {
            return response;
        }

        @Locked(name = "handler", fenced = Locked.Fencing.FALSE)
        public <T> Mono<T> respondUnfenced(Mono<T> response) {
            return response;
        }
    }

    private record Writers(List<HttpMessageWriter<?>> messageWriters, List<ViewResolver> viewResolvers)
            implements ServerResponse.Context {}

    @BeforeAll
    void start() {
        shops.start(Api.R2DBC, main, beans -> beans.registerBean(Handler.class));
    }

    private String serve(Form form, Mono<?> work, Mono<Void> beforeCommit) {
        Handler handler = shop.context().getBean(Handler.class);
        Mono<String> body = work.thenReturn("done");
        MockServerWebExchange exchange = MockServerWebExchange.from(MockServerHttpRequest.post("/"));
        exchange.getResponse().beforeCommit(() -> beforeCommit);
        Mono<String> sent = switch (form) {
            case ENTITY -> handler.respond(Mono.just(ResponseEntity.ok(body))).flatMap(LateBodiesTest::bodyOf);
            case FLOW ->
                handler.respond(Mono.just(ResponseEntity.ok(ReactiveFlowKt.asFlow(body))))
                        .flatMap(entity -> ReactorFlowKt.asFlux(Objects.requireNonNull(entity.getBody()))
                                .single());
            case PUBLISHER, INSERTER ->
                handler.respond(
                                form == Form.PUBLISHER
                                        ? ServerResponse.ok().body(body, String.class)
                                        : ServerResponse.ok().body(BodyInserters.fromPublisher(body, String.class)))
                        .flatMap(response -> response.writeTo(
                                exchange,
                                new Writers(HandlerStrategies.withDefaults().messageWriters(), List.of())))
                        .then(Mono.defer(exchange.getResponse()::getBodyAsString));
        };
        return Objects.requireNonNull(sent.block(PATIENCE));
    }

    @ParameterizedTest
    @EnumSource
    void rejectsAWriteInTheBody(Form form) {
        String sku = Site.newSku();

        for (Mono<Void> sale : List.of(shop.sale("plain", sku), shop.sales().inTransaction(shop.sale("plain", sku)))) {
            assertThatThrownBy(() -> serve(form, sale, Mono.empty()))
                    .hasStackTraceContaining("body writes after lock 'handler' was released");
        }

        assertThat(main.sold("plain", sku)).isZero();
    }

    @ParameterizedTest
    @EnumSource
    void servesABodyThatOnlyReads(Form form) {
        Mono<Void> read = shop.number(TwoPools.READ).then();

        assertThat(serve(form, read.then(shop.sales().inTransaction(read)), Mono.empty()))
                .isEqualTo("done");
    }

    @Test
    void rejectsAWriteAfterTheInjectedClientOrGuard() {
        String sku = Site.newSku();
        LockClient locks = shop.context().getBean(LockClient.class);
        R2dbcFencingGuard guard = shop.context().getBean(R2dbcFencingGuard.class);
        Mono<ResponseEntity<Mono<Void>>> response = Mono.just(ResponseEntity.ok(shop.sale("plain", sku)));

        for (Mono<ResponseEntity<Mono<Void>>> call : List.of(
                locks.withLock(LockRequest.of(sku), _ -> response),
                guard.withLock(locks, LockRequest.of(sku), _ -> response))) {
            assertThatThrownBy(() -> call.flatMap(LateBodiesTest::bodyOf).block(PATIENCE))
                    .hasStackTraceContaining("body writes after lock '" + sku + "' was released");
        }

        assertThat(main.sold("plain", sku)).isZero();
    }

    @Test
    void acceptsAWriteAfterAnUnfencedMethod() {
        String sku = Site.newSku();

        shop.context()
                .getBean(Handler.class)
                .respondUnfenced(Mono.just(ResponseEntity.ok(shop.sale("plain", sku))))
                .flatMap(LateBodiesTest::bodyOf)
                .block(PATIENCE);

        assertThat(main.sold("plain", sku)).isOne();
    }

    private static <T> Mono<T> bodyOf(ResponseEntity<Mono<T>> entity) {
        return Objects.requireNonNull(entity.getBody());
    }

    @Test
    void acceptsAWriteThatTakesItsOwnLockOrIsExempt() {
        String sku = Site.newSku();
        Mono<Void> sale = shop.sale("plain", sku);

        serve(Form.PUBLISHER, shop.sales().transactional(sku, sale), Mono.empty());
        serve(Form.PUBLISHER, shop.sales().unfenced(sku, sale), Mono.empty());
        serve(Form.PUBLISHER, sale.contextWrite(R2dbcFencingGuard::unchecked), Mono.empty());

        assertThat(main.sold("plain", sku)).isEqualTo(3);
    }

    @Test
    void aFilterCanWriteBeforeTheResponseIsCommitted() {
        String sku = Site.newSku();

        serve(Form.PUBLISHER, Mono.empty(), shop.sale("plain", sku));

        assertThat(main.sold("plain", sku)).isOne();
    }
}
