package io.reactivelock.spring.client;

import io.reactivelock.LockRequest;
import io.reactivelock.spring.LockProfiles;
import io.reactivelock.spring.client.ReactiveLockProperties.Terms;
import io.reactivelock.spring.internal.PropertyRule;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;
import org.springframework.core.ResolvableType;
import org.springframework.core.env.Environment;

/**
 * Builder of one profile's request. {@link LockRequest} validates each value against the others, so the values are set
 * in an order that avoids conflicts with the defaults that the profile overrides.
 */
final class ProfileRequests {
    private static final String DEFAULTS = "reactive-lock.defaults";
    private static final String PROFILES = "reactive-lock.profiles.";
    private static final String RENEWAL_INTERVAL = "renewal-interval";

    private final String prefix;
    private final Terms own;
    private final Terms defaults;
    private LockRequest request = LockRequest.of("defaults");

    private ProfileRequests(String prefix, Terms own, Terms defaults) {
        this.prefix = prefix;
        this.own = own;
        this.defaults = defaults;
    }

    static LockProfiles profiles(ReactiveLockProperties properties, Environment environment) {
        SettingKeys.requireKnown(environment);
        Terms defaults = properties.defaults();
        LockRequest common = new ProfileRequests(DEFAULTS, defaults, defaults).request();
        Map<String, LockRequest> profiles = new LinkedHashMap<>();
        properties.profiles().forEach((profile, own) -> {
            String name = PROFILES + profile;
            LockRequest request = new ProfileRequests(name, own, defaults).request();
            profiles.put(profile, PropertyRule.apply(name, profile, () -> request.group(profile)));
        });
        return new LockProfiles(common, profiles);
    }

    private LockRequest request() {
        set("lease-time", Terms::leaseTime, LockRequest::leaseTime);
        if (isRenewed()) {
            if (value(Terms::renewalInterval) != null) {
                // Do not validate the drift margin against an interval that is about to be replaced.
                request = request.withoutRenewal();
            }
            set("drift-margin", Terms::driftMargin, LockRequest::driftMargin);
            set(RENEWAL_INTERVAL, Terms::renewalInterval, LockRequest::renewalInterval);
        } else {
            request = request.withoutRenewal();
            set("drift-margin", Terms::driftMargin, LockRequest::driftMargin);
        }
        set("wait-time", Terms::waitTime, PropertyRule::waitTime);
        set("max-hold", Terms::maxHold, LockRequest::maxHold);
        set("hold-at-least", Terms::holdAtLeast, LockRequest::holdAtLeast);
        return request;
    }

    private boolean isRenewed() {
        if (own.renewal() == null) {
            return own.renewalInterval() != null || !Boolean.FALSE.equals(defaults.renewal());
        }
        if (!own.renewal() && own.renewalInterval() != null) {
            throw new InvalidConfigurationPropertyValueException(
                    prefix + '.' + RENEWAL_INTERVAL,
                    own.renewalInterval(),
                    "A renewal interval is not allowed when renewal is off (" + prefix + ".renewal=false).");
        }
        return own.renewal();
    }

    private <V> void set(
            String key, Function<Terms, @Nullable V> reader, BiFunction<LockRequest, V, LockRequest> setter) {
        V value = value(reader);
        if (value == null) {
            return;
        }
        try {
            request = setter.apply(request, value);
        } catch (IllegalArgumentException e) {
            // The defaults are valid on their own, so an inherited value conflicts with one of the profile.
            String inherited = reader.apply(own) == null
                    ? "The value is inherited from " + DEFAULTS + '.' + key + " and conflicts with this profile: "
                    : "";
            throw PropertyRule.broken(prefix + '.' + key, value, inherited + e.getMessage(), e);
        }
    }

    private <V> @Nullable V value(Function<Terms, @Nullable V> reader) {
        V value = reader.apply(own);
        return value == null ? reader.apply(defaults) : value;
    }

    /** Check for unknown keys in the defaults and profiles. A misspelt key would otherwise be silently ignored. */
    static final class SettingKeys {
        static final List<String> ALL = List.of(
                "lease-time", "wait-time", "max-hold", "hold-at-least", "renewal", "renewal-interval", "drift-margin");

        private static final Set<String> KNOWN =
                ALL.stream().map(SettingKeys::normalise).collect(Collectors.toSet());
        private static final ResolvableType KEYS =
                ResolvableType.forClassWithGenerics(Map.class, String.class, Object.class);
        private static final ResolvableType PROFILES =
                ResolvableType.forClassWithGenerics(Map.class, ResolvableType.forClass(String.class), KEYS);

        private SettingKeys() {}

        static void requireKnown(Environment environment) {
            Binder binder = Binder.get(environment);
            binder.bind("reactive-lock.defaults", Bindable.<Map<String, Object>>of(KEYS))
                    .ifBound(keys -> requireKnown("reactive-lock.defaults.", keys));
            binder.bind("reactive-lock.profiles", Bindable.<Map<String, Map<String, Object>>>of(PROFILES))
                    .ifBound(profiles -> profiles.forEach(
                            (profile, keys) -> requireKnown("reactive-lock.profiles." + profile + '.', keys)));
        }

        private static void requireKnown(String prefix, Map<String, Object> keys) {
            keys.forEach((key, value) -> {
                if (!KNOWN.contains(normalise(key))) {
                    throw new InvalidConfigurationPropertyValueException(
                            prefix + key, value, "Unknown key. Use one of " + String.join(", ", ALL) + ".");
                }
            });
        }

        /** Normalises a key as Boot does: {@code leaseTime}, {@code lease-time} and {@code LEASETIME} are equal. */
        private static String normalise(String key) {
            return key.replaceAll("[^A-Za-z0-9]", "").toLowerCase(Locale.ROOT);
        }
    }
}
