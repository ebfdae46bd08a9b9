package io.reactivelock.spring.actuate;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.eventually;
import static io.reactivelock.spring.actuate.LocksPageTest.ALLOWED;
import static io.reactivelock.spring.actuate.LocksPageTest.UNRESTRICTED;
import static io.reactivelock.spring.actuate.LocksPageTest.setting;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.Lease;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.testservers.PostgresServer;
import java.util.Objects;
import java.util.UUID;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.http.MediaType;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.reactive.EnableWebFluxSecurity;
import org.springframework.security.config.web.server.ServerHttpSecurity;
import org.springframework.security.core.userdetails.MapReactiveUserDetailsService;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.web.server.SecurityWebFilterChain;
import org.springframework.test.web.reactive.server.EntityExchangeResult;
import org.springframework.test.web.reactive.server.WebTestClient;

@DisplayName("The web page on a management port, with Spring Security and PostgreSQL")
@Tag("nightly")
class SecuredPageTest {
    private static final String PATH = "/manage/held";

    private final String name = "item:" + UUID.randomUUID();

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @EnableWebFluxSecurity
    static class Application {
        @Bean
        SecurityWebFilterChain security(ServerHttpSecurity http) {
            return http.authorizeExchange(all -> all.anyExchange().authenticated())
                    .httpBasic(Customizer.withDefaults())
                    .build();
        }

        @Bean
        MapReactiveUserDetailsService users() {
            return new MapReactiveUserDetailsService(
                    User.withUsername("ann").password("{noop}ann").roles("OPS").build(),
                    User.withUsername("bob").password("{noop}bob").roles("USER").build());
        }
    }

    private static ConfigurableApplicationContext start() {
        return new SpringApplicationBuilder(Application.class)
                .web(WebApplicationType.REACTIVE)
                .properties(
                        "server.port=0",
                        "management.server.port=0",
                        "spring.main.banner-mode=off",
                        "spring.r2dbc.url=" + PostgresServer.shared().r2dbcUrl(),
                        "management.endpoints.web.exposure.include=locks",
                        "management.endpoints.web.base-path=/manage",
                        "management.endpoints.web.path-mapping.locks=held",
                        "management.endpoint.locks.show-values=when-authorized",
                        "management.endpoint.locks.roles=OPS",
                        UNRESTRICTED,
                        ALLOWED)
                .run();
    }

    private static WebTestClient web(ConfigurableApplicationContext context, String port, String user) {
        return WebTestClient.bindToServer()
                .baseUrl("http://localhost:" + context.getEnvironment().getRequiredProperty(port))
                .defaultHeaders(headers -> headers.setBasicAuth(user, user))
                .responseTimeout(PATIENCE)
                .build();
    }

    private static WebTestClient.ResponseSpec get(WebTestClient web, String query, MediaType type) {
        return web.get().uri(PATH + query).accept(type).exchange();
    }

    @Test
    @DisplayName("revokes behind the fence for an authorized user")
    void revokesForAnAuthorizedUser() {
        ConfigurableApplicationContext context = start();
        try {
            WebTestClient ann = web(context, "local.management.port", "ann");
            Lease lease = LocksPageTest.acquire(context, name);
            FencingGuard guard = context.getBean(FencingGuard.class);
            guard.advance(name, lease.token()).block(PATIENCE);

            get(web(context, "local.server.port", "ann"), "", MediaType.TEXT_HTML)
                    .expectStatus()
                    .isNotFound();
            get(web(context, "local.management.port", "stranger"), "", MediaType.TEXT_HTML)
                    .expectStatus()
                    .isUnauthorized();
            get(web(context, "local.management.port", "bob"), "?view=lock&name=" + name, MediaType.ALL)
                    .expectStatus()
                    .isForbidden();

            EntityExchangeResult<String> page =
                    get(ann, "", MediaType.TEXT_HTML).expectBody(String.class).returnResult();
            String html = Objects.requireNonNull(page.getResponseBody());
            String session = Objects.requireNonNull(page.getResponseCookies().getFirst("SESSION"))
                    .getValue();
            post(ann, lease, session).exchange().expectStatus().isForbidden();
            post(ann, lease, session)
                    .header(setting(html, "csrfHeader"), setting(html, "csrfToken"))
                    .exchange()
                    .expectStatus()
                    .isOk();

            assertThat(LocksPageTest.events(context).toString()).contains(name, "ann");
            assertThatThrownBy(() -> guard.advance(name, lease.token()).block(PATIENCE))
                    .isInstanceOf(StaleTokenException.class);

            eventually(() -> get(ann, "?view=overview", MediaType.APPLICATION_JSON)
                    .expectBody(String.class)
                    .value(update -> assertThat(update).contains("the fence is at")));
        } finally {
            context.close();
        }
    }

    private static WebTestClient.RequestHeadersSpec<?> post(WebTestClient web, Lease lease, String session) {
        return web.post()
                .uri(PATH)
                .cookie("SESSION", session)
                .contentType(MediaType.APPLICATION_JSON)
                .bodyValue(LocksPageTest.revocation(lease).replace("{", "{\"release\":\"now\","));
    }
}
