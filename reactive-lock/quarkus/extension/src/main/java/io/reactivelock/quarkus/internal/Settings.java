package io.reactivelock.quarkus.internal;

import io.quarkus.runtime.configuration.DurationConverter;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.cleanup.CleanupRules;
import io.reactivelock.operate.ClientInfo;
import io.reactivelock.shared.internal.Texts;
import io.reactivelock.shared.internal.framework.PropertyRules;
import jakarta.inject.Singleton;
import java.time.DateTimeException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.eclipse.microprofile.config.Config;

/** The {@code reactive-lock} properties, which have the same names as in Spring. */
@Singleton
final class Settings {
    static final String PREFIX = "reactive-lock.";
    static final String ENFORCE = PREFIX + "fencing.enforce.";
    private static final String ENFORCE_VARIABLE = ENFORCE.replace('-', '.');
    static final String EXCLUDE = PREFIX + "fencing.exclude";

    final boolean storesLocksInDatabase;
    final boolean initializesSchema;
    final boolean isSchemaRequested;
    final boolean bypassesCache;
    final List<String> excludedPools;
    final String redisUrl;
    final String keyPrefix;
    final LockRequest defaults;
    final Duration warmUpTimeout;
    final Duration retryAfter;
    private final Optional<Duration> cleanupAge;
    final Map<String, String> enforcedTables = new TreeMap<>();

    private final Config config;
    private final Set<String> knownKeys = new HashSet<>();

    Settings(Config config) {
        this.config = config;
        for (String key : config.getPropertyNames()) {
            if (key.startsWith(ENFORCE)) {
                knownKeys.add(key);
                config.getOptionalValue(key, String.class)
                        .ifPresent(sql -> enforcedTables.put(key.substring(ENFORCE.length()), sql));
            }
        }
        storesLocksInDatabase = choice("store", "jdbc", "redis").orElse(false);
        initializesSchema = choice("initialize-schema", "always", "never").orElse(true);
        isSchemaRequested = choice("initialize-schema", "always", "never").orElse(false);
        excludedPools = Stream.of(read("fencing.exclude").split(",", -1))
                .map(String::strip)
                .map(name -> name.equals("default") ? Datasource.DEFAULT : name)
                .toList();
        bypassesCache = choice("hibernate.bypass-cache", "true", "false").orElse(true);
        redisUrl = read("redis.url");
        keyPrefix = read("key-prefix");
        warmUpTimeout = duration("warm-up-timeout", time -> time).orElse(Duration.ofSeconds(10));
        retryAfter = duration("web.retry-after", time -> time).orElse(Duration.ofSeconds(1));
        cleanupAge = read("fencing.cleanup-age").matches("0+[a-zA-Z]*")
                ? Optional.of(Duration.ZERO)
                : duration("fencing.cleanup-age", age -> {
                    CleanupRules.requireAge(age);
                    return age;
                });
        LockRequest request = LockRequest.of("defaults");
        request = duration("defaults.lease-time", request::leaseTime).orElse(request);
        request = duration("defaults.wait-time", request::waitTime).orElse(request);
        defaults = duration("defaults.max-hold", request::maxHold).orElse(request);
        requireCleanupAgeAbove(PREFIX + "defaults", defaults);
        for (String key : config.getPropertyNames()) {
            if (isIgnored(key)) {
                // Quarkus lists an environment variable with dots, so only the exact prefix shows that a key is ours.
                PropertyRules.rejectUnknown(
                        key, !key.startsWith(PREFIX) && !key.startsWith(ENFORCE_VARIABLE), knownKeys);
            }
        }
        if (storesLocksInDatabase) {
            PropertyRules.rejectOtherStores("jdbc", key -> !get(key, "").isEmpty());
        }
    }

    /**
     * Also finds a misspelled prefix. Quarkus lists an environment variable with dots in place of dashes, so such a key
     * counts as read if its property has a value.
     */
    private boolean isIgnored(String key) {
        if (key.startsWith(PREFIX)) {
            return !knownKeys.contains(key);
        }
        String plain = withoutSeparators(key);
        return key.contains(".")
                && plain.matches("(quarkus)?reactivelock.*")
                && knownKeys.stream()
                        .filter(known -> withoutSeparators(known).equals(plain))
                        .findAny()
                        .map(known -> get(known, "").isEmpty() && !get(key, "").isEmpty())
                        .orElse(true);
    }

    private static String withoutSeparators(String key) {
        return key.replaceAll("[-._]", "").toLowerCase(Locale.ROOT);
    }

    /** Returns whether a persistence unit has the given kind of multitenancy. The build fixes this setting. */
    static boolean hasTenants(Config config, String kind) {
        return StreamSupport.stream(config.getPropertyNames().spliterator(), false)
                .filter(key -> key.matches("quarkus\\.hibernate[-.]orm\\.(.+\\.)?multitenant"))
                .anyMatch(key -> config.getOptionalValue(key, String.class)
                        .orElse("")
                        .strip()
                        .equalsIgnoreCase(kind));
    }

    /** Returns any property of the application. */
    String get(String key, String defaultValue) {
        return config.getOptionalValue(key, String.class).map(String::strip).orElse(defaultValue);
    }

    /** Returns the options of a guard with the configured cleanup age, if there is one. */
    FencingGuardOptions applyTo(FencingGuardOptions options) {
        return cleanupAge.map(options::cleanupAge).orElse(options);
    }

    /** Keeps a configured cleanup age away from a secondary database, which may belong to another service. */
    FencingGuardOptions applyToSecondary(FencingGuardOptions options) {
        return applyTo(options).cleanupAge().isPresent() ? options.cleanupAge(Duration.ZERO) : options;
    }

    /** Rejects a guard that the application produces without the configured cleanup age. */
    void requireAppliedTo(Class<?> guard, FencingGuardOptions options) {
        cleanupAge.ifPresent(age -> CleanupRules.requireUsedBy(age, guard.getSimpleName(), options));
    }

    /** Rejects a lease time that reaches the configured cleanup age. */
    void requireCleanupAgeAbove(String source, LockRequest request) {
        cleanupAge.ifPresent(age -> CleanupRules.requireAboveLeaseTime(age, source, request.leaseTime()));
    }

    private String application() {
        return get("quarkus.application.name", "application");
    }

    /** Returns the name of this process in the last run of a job. */
    String instance() {
        return Texts.excerpt(ClientInfo.ofThisProcess(application()).toString());
    }

    private String read(String name) {
        knownKeys.add(PREFIX + name);
        return get(PREFIX + name, "");
    }

    private Optional<Boolean> choice(String name, String yes, String no) {
        String value = read(name).toLowerCase(Locale.ROOT);
        if (!List.of("", yes, no).contains(value)) {
            throw new IllegalArgumentException(PREFIX + name + " must be " + yes + " or " + no + ", but was "
                    + PropertyRules.withoutPassword(value));
        }
        return value.isEmpty() ? Optional.empty() : Optional.of(value.equals(yes));
    }

    private <T> Optional<T> duration(String name, Function<Duration, T> use) {
        String text = read(name);
        return duration(PREFIX + name, text, use);
    }

    /** Parses and uses a duration unless its text is empty. A failure of either step names the setting. */
    static <T> Optional<T> duration(String setting, String text, Function<Duration, T> use) {
        PropertyRules.rejectMonths(setting, text.strip());
        try {
            Duration value = DurationConverter.parseDuration(text);
            if (value != null && (value.isNegative() || value.isZero())) {
                throw new IllegalArgumentException("it must be more than 0");
            }
            return Optional.ofNullable(value).map(use);
        } catch (IllegalArgumentException e) {
            String rule =
                    e.getCause() instanceof DateTimeException ? "it must be a duration such as 30s" : e.getMessage();
            throw new IllegalArgumentException(setting + " = '" + text + "' is invalid: " + rule, e);
        }
    }
}
