package io.reactivelock.spring.idempotency;

import io.reactivelock.idempotency.internal.Problem;
import java.security.Principal;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.security.core.Authentication;
import org.springframework.util.ClassUtils;
import org.springframework.web.server.ServerWebExchange;
import reactor.core.publisher.Mono;

/** The default owner of a key: the name of the request's principal. (R4) */
final class PrincipalCaller implements IdempotencyCaller {
    static final String AUTHENTICATION = "org.springframework.security.core.Authentication";

    private final boolean hasSecurity = ClassUtils.isPresent(AUTHENTICATION, PrincipalCaller.class.getClassLoader());

    @Override
    public Mono<String> of(ServerWebExchange exchange) {
        return exchange.getPrincipal().map(this::stableName);
    }

    /**
     * Rejects a name that comes from {@code Object.toString()}, which Spring Security uses as a fallback. Such a name
     * differs for each request, so every retry would run the handler again.
     */
    private String stableName(Principal principal) {
        String name = Objects.toString(principal.getName(), "");
        if (isIdentity(name, principal) || (hasSecurity && Security.isIdentity(name, principal))) {
            throw Problem.misuse("The principal's name comes from Object.toString(), but must be the same for"
                    + " each retry. Give the principal a name, or define an IdempotencyCaller bean.");
        }
        return name;
    }

    private static boolean isIdentity(String name, @Nullable Object object) {
        return object != null
                && name.equals(object.getClass().getName() + "@" + Integer.toHexString(object.hashCode()));
    }

    /** Loaded only with Spring Security. */
    private static final class Security {
        static boolean isIdentity(String name, Principal principal) {
            return principal instanceof Authentication user && PrincipalCaller.isIdentity(name, user.getPrincipal());
        }
    }
}
