package io.reactivelock.spring.actuate;

import java.util.Set;
import org.springframework.boot.actuate.endpoint.Show;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Properties of the {@code locks} endpoint.
 *
 * @param showValues When to show unmasked lock names.
 * @param roles Roles that may revoke locks, and that may see lock names if 'show-values' is 'when-authorized'. If
 *     empty, no role is required.
 * @param allowRevoke Whether the web page may revoke locks. Also requires unrestricted access to the endpoint.
 */
@ConfigurationProperties("management.endpoint.locks")
record LocksEndpointProperties(
        @DefaultValue("never") Show showValues,
        @DefaultValue Set<String> roles,
        @DefaultValue("false") boolean allowRevoke) {}
