package io.reactivelock.spring.internal.redis;

import io.lettuce.core.RedisURI;
import io.reactivelock.spring.internal.StartupException;
import org.springframework.boot.autoconfigure.condition.ConditionMessage;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.util.StringUtils;

/** The property {@code reactive-lock.redis.url}, which selects the Redis for locks. Empty counts as unset. */
public final class LocksRedisUrl {
    private static final String PROPERTY = "reactive-lock.redis.url";

    private LocksRedisUrl() {}

    /** Matches if the property has a value. */
    public static final class IsSet extends SpringBootCondition {
        @Override
        public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return outcome(context, true);
        }
    }

    /** Matches if the property has no value. */
    public static final class IsUnset extends SpringBootCondition {
        @Override
        public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return outcome(context, false);
        }
    }

    /** Matches unless this property or {@code reactive-lock.store} puts the locks into Redis. */
    public static final class RedisIsNotChosen extends SpringBootCondition {
        @Override
        public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return "redis".equalsIgnoreCase(context.getEnvironment().getProperty("reactive-lock.store"))
                    ? ConditionOutcome.noMatch("reactive-lock.store is redis")
                    : outcome(context, false);
        }
    }

    private static ConditionOutcome outcome(ConditionContext context, boolean wanted) {
        boolean set = StringUtils.hasText(context.getEnvironment().getProperty(PROPERTY));
        ConditionMessage message =
                ConditionMessage.forCondition("Reactive Lock").because(PROPERTY + (set ? " is set" : " is not set"));
        return new ConditionOutcome(set == wanted, message);
    }

    /**
     * Parses the value of the property.
     *
     * @throws StartupException if the URL is invalid; it omits the password, and any cause that might contain
     *     it
     */
    public static RedisURI parse(String url) {
        RedisURI uri;
        try {
            uri = RedisURI.create(url);
        } catch (IllegalArgumentException e) {
            throw invalid(url);
        }
        // If Java cannot separate host and port, Lettuce treats both as the host.
        String host = uri.getHost();
        if (host != null && host.contains(":") && !host.startsWith("[")) {
            throw invalid(url);
        }
        return uri;
    }

    private static StartupException invalid(String url) {
        return new StartupException(
                "Invalid value '" + withoutPassword(url) + "' for configuration property '" + PROPERTY
                        + "': it is not a Redis URI.",
                "Use a URI such as redis://localhost:6379, rediss://user:password@localhost:6379/0 or"
                        + " redis-sentinel://localhost:26379#mymaster. A host name may contain letters, digits, '-'"
                        + " and '.'. Percent-encode other characters in a password, for example '#' as %23.");
    }

    /** Hides each part that may be a password: the text before the last '@', or after a ':' unless it is a port. */
    private static String withoutPassword(String url) {
        int scheme = url.indexOf("://");
        int begin = scheme < 0 ? 0 : scheme + 3;
        int at = url.lastIndexOf('@');
        return at >= begin
                ? url.substring(0, begin) + "***" + url.substring(at)
                : url.replaceFirst(":(?!//|\\d+([/,?#]|$)).*", ":***");
    }
}
