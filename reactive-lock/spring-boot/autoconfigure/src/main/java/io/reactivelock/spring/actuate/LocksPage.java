package io.reactivelock.spring.actuate;

import io.reactivelock.operate.page.LockPage;
import io.reactivelock.operate.page.PageReply;
import io.reactivelock.operate.page.PageRequest;
import io.reactivelock.operate.page.PageViewer;
import java.security.Principal;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.Show;
import org.springframework.http.MediaType;
import reactor.core.publisher.Mono;

/**
 * The web page of the {@code locks} endpoint, for any web stack. An actuator operation can neither read nor set
 * headers, and the page needs both. A handler mapping therefore takes the page's requests on the endpoint's path, and
 * leaves all others to the JSON operations. Security rules for that path cover both.
 *
 * @param page null if the backend cannot list its locks
 */
record LocksPage(@Nullable LockPage page, LocksEndpoint endpoint, boolean mayRevoke) {
    /** Just ahead of the actuator's own mapping. */
    static final int MAPPING_ORDER = -101;

    private static final int MAX_OPERATOR = 200;
    private static final String HINT = "To allow revocation, set management.endpoint.locks.access=unrestricted and"
            + " management.endpoint.locks.allow-revoke=true.";

    /** The header that Spring Security expects on a POST. */
    record Csrf(String header, String token) {}

    /** {@return whether the page, rather than a JSON operation, handles a request to the endpoint's path} */
    boolean serves(String method, @Nullable String rawQuery, String accept) {
        if (page == null) {
            return false;
        }
        return switch (method) {
            case "GET" -> hasView(rawQuery) || isBrowser(accept);
            case "POST" -> mayRevoke;
            default -> false;
        };
    }

    private static boolean hasView(@Nullable String rawQuery) {
        return rawQuery != null && ("&" + rawQuery).contains("&view=");
    }

    /** Detects a browser. HttpURLConnection also prefers HTML, but does not list XHTML, and must get JSON. */
    private static boolean isBrowser(String accept) {
        List<String> types = types(accept);
        return types.get(0).equals(MediaType.TEXT_HTML_VALUE)
                && (types.size() == 1 || types.contains(MediaType.APPLICATION_XHTML_XML_VALUE));
    }

    /** Returns at least one entry. A malformed header is left to the actuator's mapping. */
    private static List<String> types(String accept) {
        return Stream.of(accept.split(",", -1))
                .map(type -> type.split(";", -1)[0].strip().toLowerCase(Locale.ROOT))
                .toList();
    }

    Mono<PageReply> respond(PageRequest request, SecurityContext caller, @Nullable Csrf csrf) {
        Set<String> roles = endpoint.properties().roles();
        boolean isAuthorized = roles.isEmpty() || Show.WHEN_AUTHORIZED.isShown(caller, roles);
        PageViewer viewer = mayRevoke && isAuthorized
                ? reader(caller).revokingAs(operator(caller))
                : reader(caller)
                        .hint(mayRevoke ? "Revocation requires a role in management.endpoint.locks.roles." : HINT);
        if (csrf != null) {
            viewer = viewer.csrf(csrf.header(), csrf.token());
        }
        return Objects.requireNonNull(page).respond(request, viewer);
    }

    private PageViewer reader(SecurityContext caller) {
        PageViewer reader = PageViewer.readOnly();
        if (!endpoint.showsNamesTo(caller)) {
            return reader.masked();
        }
        return endpoint.sanitizes() ? reader.masked(endpoint::hides) : reader;
    }

    /** Converts the principal's name to a valid operator name, so that an unusual name does not break the page. */
    private static String operator(SecurityContext caller) {
        Principal principal = caller.getPrincipal();
        String name = principal == null ? "" : Objects.toString(principal.getName(), "");
        name = name.replaceAll("\\p{Cc}", " ").strip();
        return name.isEmpty() ? "an anonymous user" : name.substring(0, Math.min(name.length(), MAX_OPERATOR));
    }
}
