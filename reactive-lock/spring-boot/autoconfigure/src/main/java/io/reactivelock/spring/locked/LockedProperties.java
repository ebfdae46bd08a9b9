package io.reactivelock.spring.locked;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.core.Ordered;

/**
 * Properties of the {@code Locked} advice.
 *
 * @param order Order of the advice for Locked methods. Unless it is set, the advice also moves just outside
 *     Transactional if that has a lower order.
 */
@ConfigurationProperties("reactive-lock.aspect")
record LockedProperties(@DefaultValue("" + DEFAULT_ORDER) int order) {
    static final int DEFAULT_ORDER = Ordered.LOWEST_PRECEDENCE - 1000;
}
