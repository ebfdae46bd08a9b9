package io.reactivelock.spring.idempotency;

import static io.reactivelock.spring.idempotency.IdempotencyTest.FORM;
import static io.reactivelock.spring.idempotency.IdempotencyTest.multipart;
import static io.reactivelock.spring.idempotency.RunningTill.isReplay;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.spring.idempotency.RunningTill.Order;
import java.net.URI;
import java.net.http.HttpRequest;
import java.security.Principal;
import java.util.List;
import java.util.function.BiFunction;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.io.buffer.DataBufferUtils;
import org.springframework.http.HttpHeaders;
import org.springframework.http.codec.multipart.FormFieldPart;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.reactive.EnableWebFluxSecurity;
import org.springframework.security.config.web.server.ServerHttpSecurity;
import org.springframework.security.core.context.ReactiveSecurityContextHolder;
import org.springframework.security.core.userdetails.MapReactiveUserDetailsService;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.web.server.SecurityWebFilterChain;
import org.springframework.security.web.server.csrf.CookieServerCsrfTokenRepository;
import org.springframework.security.web.server.csrf.ServerCsrfTokenRequestAttributeHandler;
import org.springframework.test.web.reactive.server.StatusAssertions;
import org.springframework.test.web.reactive.server.WebTestClient;
import org.springframework.web.reactive.config.PathMatchConfigurer;
import org.springframework.web.reactive.config.WebFluxConfigurer;
import org.springframework.web.server.WebFilter;
import reactor.core.publisher.Mono;

@DisplayName("Idempotent requests behind Spring Security")
@Tag("nightly")
class SecuredIdempotencyTest {
    @AutoClose
    private static RunningTill till;

    private final Order order = till.order();

    @Import(Till.class)
    @EnableWebFluxSecurity
    static class Secured {
        @Bean
        SecurityWebFilterChain security(ServerHttpSecurity http) {
            return http.authorizeExchange(all -> all.anyExchange().authenticated())
                    .httpBasic(Customizer.withDefaults())
                    .csrf(csrf -> csrf.csrfTokenRepository(new CookieServerCsrfTokenRepository())
                            .csrfTokenRequestHandler(new ServerCsrfTokenRequestAttributeHandler()))
                    .build();
        }

        /** The CSRF filter reads parts only if no header has the token. */
        @Bean
        WebFilter partReader() {
            return (exchange, chain) -> exchange.getMultipartData().then(chain.filter(exchange));
        }

        @Bean
        MapReactiveUserDetailsService users() {
            return new MapReactiveUserDetailsService(
                    User.withUsername("ann").password("{noop}ann").build(),
                    User.withUsername("bob").password("{noop}bob").build());
        }
    }

    @Import(Till.class)
    static class Tenants implements WebFluxConfigurer {
        @Override
        public void configurePathMatching(PathMatchConfigurer paths) {
            paths.setUseCaseSensitiveMatch(false);
        }

        @Bean
        IdempotencyCaller tenant() {
            return exchange ->
                    Mono.justOrEmpty(exchange.getRequest().getHeaders().getFirst("Tenant"));
        }
    }

    @BeforeAll
    static void start() {
        till = new RunningTill(Secured.class, RunningTill.newSchema());
    }

    private static HttpRequest.Builder as(String user, HttpRequest.Builder request) {
        return request.header("Authorization", "Basic " + HttpHeaders.encodeBasicAuth(user, user, null))
                .header("Cookie", "XSRF-TOKEN=token")
                .header("X-XSRF-TOKEN", "token");
    }

    @Test
    @DisplayName("R4: a key belongs to its principal, and a replay needs authentication")
    void scopesAKeyToItsPrincipal() {
        order.handle(exchange -> exchange.getPrincipal().map(Principal::getName));

        assertThat(order.send(as("ann", order.request())).body()).isEqualTo("ann");
        assertThat(order.send(as("bob", order.request())).body()).isEqualTo("bob");
        assertThat(order.send(as("stranger", order.request())).statusCode()).isEqualTo(401);
        assertThat(order.send(as("ann", order.request())).body()).isEqualTo("ann");
        assertThat(order.runs).hasValue(2);
    }

    @Test
    @DisplayName("R4: a bean replaces the principal, and paths match as the controllers' paths do")
    void scopesAKeyToACustomCaller() {
        try (RunningTill tenants = new RunningTill(Tenants.class, RunningTill.newSchema())) {
            order.handle(exchange -> Mono.just("run " + order.runs));

            assertThat(order.send(order.requestTo(tenants).header("Tenant", "a"))
                            .body())
                    .isEqualTo("run 1");
            assertThat(order.send(order.requestTo(tenants).header("Tenant", "b"))
                            .body())
                    .isEqualTo("run 2");
            assertThat(order.send(order.requestTo(tenants).header("Tenant", "a"))
                            .body())
                    .isEqualTo("run 1");
            String shouted = "http://localhost:" + tenants.port() + "/LISTED/" + order.id;
            assertThat(order.send(order.request().uri(URI.create(shouted)).header("Tenant", "a"))
                            .statusCode())
                    .isEqualTo(422);
        }
    }

    @Test
    @DisplayName("R4: a retry may change the host if a bean has named its caller")
    void ignoresTheHostOfACustomCaller() {
        try (RunningTill tenants = new RunningTill(Tenants.class, RunningTill.newSchema())) {
            order.handle(_ -> Mono.just("sold"));
            WebTestClient client =
                    WebTestClient.bindToApplicationContext(tenants.context).build();
            BiFunction<String, String[], StatusAssertions> send = (host, tenant) -> client.post()
                    .uri("http://" + host + ".shop.example/listed/" + order.id)
                    .header("Idempotency-Key", "order-1")
                    .header("Tenant", tenant)
                    .exchange()
                    .expectStatus();

            send.apply("one", new String[] {"a"}).is2xxSuccessful();
            send.apply("two", new String[] {"a"}).is2xxSuccessful();
            send.apply("one", new String[0]).is2xxSuccessful();
            send.apply("two", new String[0]).isEqualTo(422);

            assertThat(order.runs).hasValue(2);
        }
    }

    @Test
    @DisplayName("a form that the CSRF filter has read reaches the handler, and belongs to the fingerprint")
    void fingerprintsAFormThatTheCsrfFilterHasRead() {
        order.handle(exchange -> exchange.getFormData().map(form -> form.getFirst("amount")));

        assertThat(order.send(as("ann", order.request(FORM, "amount=5"))).body())
                .isEqualTo("5");
        assertThat(isReplay(order.send(as("ann", order.request(FORM, "amount=5")))))
                .isTrue();
        assertThat(order.send(as("ann", order.request(FORM, "amount=6"))).statusCode())
                .isEqualTo(422);
    }

    @Test
    @DisplayName("parts that an earlier filter has read reach the handler, and belong to the fingerprint")
    void fingerprintsPartsThatAnEarlierFilterHasRead() {
        order.handle(exchange ->
                exchange.getMultipartData().map(parts -> ((FormFieldPart) parts.getFirst("amount")).value()));

        assertThat(order.send(as("ann", multipart(order, "one", "5"))).body()).isEqualTo("5");
        assertThat(isReplay(order.send(as("ann", multipart(order, "another", "5")))))
                .isTrue();
        assertThat(order.send(as("ann", multipart(order, "one", "6"))).statusCode())
                .isEqualTo(422);
    }

    @Test
    @DisplayName("a small file that an earlier filter has read reaches the handler whole")
    void passesOnAFileThatAnEarlierFilterHasRead() {
        String upload =
                "--b\r\nContent-Disposition: form-data; name=\"scan\"; filename=\"a\"\r\n\r\nreceipt\r\n--b--\r\n";
        order.handle(exchange -> exchange.getMultipartData()
                .flatMap(parts -> DataBufferUtils.join(parts.getFirst("scan").content()))
                .map(content -> content.toString(UTF_8)));

        assertThat(order.send(as("ann", order.request("multipart/form-data; boundary=b", upload)))
                        .body())
                .isEqualTo("receipt");
    }

    @Test
    @DisplayName("R4: a principal whose name changes with each request fails before the handler")
    void rejectsAPrincipalWithAnUnstableName() {
        order.handle(exchange -> Mono.just("paid"));
        Till.AROUND.put(
                order.path,
                rest -> rest.contextWrite(ReactiveSecurityContextHolder.withAuthentication(
                        UsernamePasswordAuthenticationToken.authenticated(new Object(), null, List.of()))));

        assertThat(order.send(as("ann", order.request())).statusCode()).isEqualTo(500);
        assertThat(order.runs).hasValue(0);
    }
}
