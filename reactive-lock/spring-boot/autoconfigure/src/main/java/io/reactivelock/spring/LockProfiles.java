package io.reactivelock.spring;

import io.reactivelock.LockRequest;
import io.reactivelock.shared.internal.framework.DefaultMaxHold;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.springframework.util.StringUtils;

/**
 * Factory of lock requests with the settings of {@code reactive-lock.defaults} and {@code reactive-lock.profiles}.
 * Unless those set a maximum hold time, a request has one of an hour, or of its lease time if that is longer. Immutable
 * and thread-safe.
 *
 * <pre>{@code
 * locks.withLock(profiles.request("payments", "order:42"), lease -> charge(order)).subscribe();
 * }</pre>
 */
public final class LockProfiles {
    private final LockRequest defaults;
    private final Map<String, LockRequest> profiles;
    private final boolean hasDefaultMaxHold;

    /**
     * Creates an instance with a copy of the given profiles.
     *
     * @param defaults the settings for locks without a profile
     * @param profiles the settings by profile name; observers count a profile's locks under that name
     */
    public LockProfiles(LockRequest defaults, Map<String, LockRequest> profiles) {
        this(defaults, profiles, true);
    }

    private LockProfiles(LockRequest defaults, Map<String, LockRequest> profiles, boolean hasDefaultMaxHold) {
        this.defaults = defaults;
        this.hasDefaultMaxHold = hasDefaultMaxHold;
        Map<String, LockRequest> copy = new TreeMap<>();
        profiles.forEach((profile, terms) -> copy.put(profile, terms.group(profile)));
        this.profiles = copy;
    }

    /**
     * Returns a request with the default settings.
     *
     * @param name the lock name: 1 to 512 bytes of UTF-8, no control characters
     * @return the request
     * @throws IllegalArgumentException if the lock name is invalid
     */
    public LockRequest request(String name) {
        return limited(defaults.name(name));
    }

    /**
     * Returns a request with the settings of a profile.
     *
     * @param profile the profile name
     * @param name the lock name: 1 to 512 bytes of UTF-8, no control characters
     * @return the request
     * @throws IllegalArgumentException if the lock name is invalid or the profile does not exist
     */
    public LockRequest request(String profile, String name) {
        LockRequest terms = profiles.get(profile);
        if (terms == null) {
            throw new IllegalArgumentException("unknown profile '" + StringUtils.truncate(profile, 200)
                    + "'; reactive-lock.profiles defines " + profiles.keySet());
        }
        return limited(terms.name(name));
    }

    /**
     * Returns a factory whose requests have a maximum hold time only if their settings have one. Use it for work
     * without an end, such as a leader's.
     *
     * @return a factory with the same settings
     */
    public LockProfiles withoutDefaultMaxHold() {
        return new LockProfiles(defaults, profiles, false);
    }

    private LockRequest limited(LockRequest request) {
        return hasDefaultMaxHold ? DefaultMaxHold.apply(request, false) : request;
    }

    /** {@return the names of the profiles} */
    public Set<String> names() {
        return new TreeSet<>(profiles.keySet());
    }
}
