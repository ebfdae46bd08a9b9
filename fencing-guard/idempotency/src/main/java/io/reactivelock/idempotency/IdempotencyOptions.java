package io.reactivelock.idempotency;

import static io.reactivelock.fencing.FencingGuardException.excerpt;

import io.reactivelock.CheckReturnValue;
import io.reactivelock.fencing.FencingGuardObserver;
import io.reactivelock.shared.internal.Checks;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * The limits and rules for requests with an {@code Idempotency-Key} header. Immutable: every setter returns a changed
 * copy, or throws {@link IllegalArgumentException} for a value outside its range.
 */
@CheckReturnValue
public final class IdempotencyOptions {
    private static final int MIB = 1024 * 1024;
    private static final Duration MIN = Duration.ofMillis(1);
    private static final Pattern METHOD = Pattern.compile("[A-Z][A-Z_-]*");
    private static final IdempotencyOptions DEFAULTS = new IdempotencyOptions(new Values());

    private final Values values;

    private IdempotencyOptions(Values values) {
        this.values = values;
    }

    /** {@return the defaults} */
    public static IdempotencyOptions defaults() {
        return DEFAULTS;
    }

    /**
     * Sets the scope of the keys in the database. The default is {@code idempotency-key}. Use the same name in every
     * instance of a service, and different names for services that share a database. A new name forgets all keys.
     *
     * @param value 1 to 512 characters, without NUL
     * @return a changed copy
     */
    public IdempotencyOptions consumer(String value) {
        if (Objects.requireNonNull(value, "consumer").isEmpty() || value.length() > 512 || value.indexOf(0) >= 0) {
            throw new IllegalArgumentException(
                    "consumer must have 1 to 512 characters without NUL, but was '" + excerpt(value) + "'");
        }
        return with(copy -> copy.consumer = value);
    }

    /**
     * Sets whether a request without a key gets status 400. By default, it reaches its handler without protection and
     * without a transaction.
     *
     * @param value true to reject such requests
     * @return a changed copy
     */
    public IdempotencyOptions required(boolean value) {
        return with(copy -> copy.required = value);
    }

    /**
     * Sets the HTTP methods that use keys. The default is POST and PATCH. Requests with other methods pass unchanged.
     *
     * @param value at least one method, in upper case
     * @return a changed copy
     */
    public IdempotencyOptions methods(Set<String> value) {
        Set<String> names = Set.copyOf(Objects.requireNonNull(value, "methods"));
        if (names.isEmpty() || !names.stream().allMatch(METHOD.asMatchPredicate())) {
            throw new IllegalArgumentException("methods must be one or more names in upper case, but were " + names);
        }
        return with(copy -> copy.methods = names);
    }

    /**
     * Sets the length of the longest key. The default is 255. A longer key gets status 400.
     *
     * @param value from 1 to 1,024 characters
     * @return a changed copy
     */
    public IdempotencyOptions maxKeyLength(int value) {
        int checked = Checks.inRange("max key length", value, 1, 1024);
        return with(copy -> copy.maxKeyLength = checked);
    }

    /**
     * Sets the size of the largest request body. The default is 1 MiB. The body stays in memory during the request, and
     * a larger one gets status 413.
     *
     * @param value from 1 byte to 256 MiB
     * @return a changed copy
     */
    public IdempotencyOptions maxRequestBody(int value) {
        int checked = Checks.inRange("max request body", value, 1, 256 * MIB);
        return with(copy -> copy.maxRequestBody = checked);
    }

    /**
     * Sets the size of the largest response body. The default is 32 KiB. A larger response rolls the work back, and the
     * client gets status 500. On MySQL and MariaDB, a higher limit needs the type MEDIUMTEXT for the column
     * {@code result} of {@code fencing_guard_operation}.
     *
     * @param value from 1 byte to 4 MiB
     * @return a changed copy
     */
    public IdempotencyOptions maxResponseBody(int value) {
        int checked = Checks.inRange("max response body", value, 1, 4 * MIB);
        return with(copy -> copy.maxResponseBody = checked);
    }

    /**
     * Sets how long a key is kept at least, from the start of its first request. The default is 24 hours. If it is too
     * short, a late retry runs the work again.
     *
     * @param value from 1 second to 3,650 days
     * @return a changed copy
     */
    public IdempotencyOptions expiry(Duration value) {
        Duration checked = Checks.inRange("expiry", value, Duration.ofSeconds(1), Duration.ofDays(3650));
        return with(copy -> copy.expiry = checked);
    }

    /**
     * Sets the time between two deletions of expired keys. The default is 5 minutes. An expired key still replays its
     * response until it is deleted.
     *
     * @param value from 1 ms to 1 day
     * @return a changed copy
     */
    public IdempotencyOptions sweepInterval(Duration value) {
        Duration checked = Checks.inRange("sweep interval", value, MIN, Duration.ofDays(1));
        return with(copy -> copy.sweepInterval = checked);
    }

    /**
     * Sets how long a request waits for a running request with the same key, before it gets status 409. The default is
     * 100 ms. MySQL and MariaDB round up to whole seconds. Each waiting request holds a connection, so a long wait can
     * exhaust the pool.
     *
     * @param value from 1 ms to 1 hour
     * @return a changed copy
     */
    public IdempotencyOptions maxWait(Duration value) {
        Duration checked = Checks.inRange("max wait", value, MIN, Duration.ofHours(1));
        return with(copy -> copy.maxWait = checked);
    }

    /**
     * Sets the time in which a handler must complete its response. The default is 30 s. After that time, the work rolls
     * back and the client gets status 503. A client that disconnects does not end the work earlier. The request's body
     * has the same time to arrive, or gets status 408.
     *
     * @param value from 1 ms to 1 hour
     * @return a changed copy
     */
    public IdempotencyOptions timeLimit(Duration value) {
        Duration checked = Checks.inRange("time limit", value, MIN, Duration.ofHours(1));
        return with(copy -> copy.timeLimit = checked);
    }

    /**
     * Sets whether a response with a 5xx status is stored and commits its work. By default, the work rolls back and a
     * retry runs it again.
     *
     * @param value true to commit and replay such responses
     * @return a changed copy
     */
    public IdempotencyOptions storeServerErrors(boolean value) {
        return with(copy -> copy.storeServerErrors = value);
    }

    /**
     * Sets how many requests with a key run at once. Each holds a connection, so leave some for replays, health checks
     * and the handlers' own transactions. The default, 0, stands for four fifths of the pool, or for 8 if the pool hides
     * its size.
     *
     * @param value from 0 to 100,000
     * @return a changed copy
     */
    public IdempotencyOptions maxRunning(int value) {
        int checked = Checks.inRange("max running", value, 0, 100_000);
        return with(copy -> copy.maxRunning = checked);
    }

    /**
     * Sets how long a request waits for its turn under {@link #maxRunning(int)}, before it gets status 503. The default
     * is 5 s.
     *
     * @param value from 1 ms to 1 hour
     * @return a changed copy
     */
    public IdempotencyOptions maxQueueTime(Duration value) {
        Duration checked = Checks.inRange("max queue time", value, MIN, Duration.ofHours(1));
        return with(copy -> copy.maxQueueTime = checked);
    }

    /**
     * Sets the memory for all requests with a key. Each counts its body and 16 KiB. A request that does not fit gets
     * status 503 at once. The default is 32 MiB, and twice {@link #maxRequestBody(int)} is always allowed.
     *
     * @param value from 1 MiB to 1 GiB
     * @return a changed copy
     */
    public IdempotencyOptions maxMemory(int value) {
        int checked = Checks.inRange("max memory", value, MIB, 1024 * MIB);
        return with(copy -> copy.maxMemory = checked);
    }

    /**
     * Sets which different bodies mean the same request. The default is {@link CanonicalBody#json()}.
     *
     * @param value the canonical form of a body
     * @return a changed copy
     */
    public IdempotencyOptions canonicalBody(CanonicalBody value) {
        Objects.requireNonNull(value, "canonical body");
        return with(copy -> copy.canonicalBody = value);
    }

    /**
     * Sets the listener for {@link FencingGuardObserver#requestEnded}, such as {@code FencingGuardMetrics}.
     *
     * @param value the observer
     * @return a changed copy
     */
    public IdempotencyOptions observer(FencingGuardObserver value) {
        Objects.requireNonNull(value, "observer");
        return with(copy -> copy.observer = value);
    }

    /** {@return the scope of the keys in the database} */
    public String consumer() {
        return values.consumer;
    }

    /** {@return whether a request without a key is rejected} */
    public boolean required() {
        return values.required;
    }

    /** {@return the HTTP methods that use keys} */
    public Set<String> methods() {
        return values.methods;
    }

    /** {@return the most characters of a key} */
    public int maxKeyLength() {
        return values.maxKeyLength;
    }

    /** {@return the most bytes of a request's body} */
    public int maxRequestBody() {
        return values.maxRequestBody;
    }

    /** {@return the most bytes of a response's body} */
    public int maxResponseBody() {
        return values.maxResponseBody;
    }

    /** {@return the time for which a key is kept at least} */
    public Duration expiry() {
        return values.expiry;
    }

    /** {@return the time between two deletions of expired keys} */
    public Duration sweepInterval() {
        return values.sweepInterval;
    }

    /** {@return the longest wait for a running request with the same key} */
    public Duration maxWait() {
        return values.maxWait;
    }

    /** {@return the time in which a handler must complete its response} */
    public Duration timeLimit() {
        return values.timeLimit;
    }

    /** {@return whether a response with a 5xx status is stored} */
    public boolean storeServerErrors() {
        return values.storeServerErrors;
    }

    /** {@return the most requests that run at once, or 0 for a share of the pool} */
    public int maxRunning() {
        return values.maxRunning;
    }

    /** {@return the longest wait for a turn} */
    public Duration maxQueueTime() {
        return values.maxQueueTime;
    }

    /** {@return the most bytes of all requests} */
    public int maxMemory() {
        return values.maxMemory;
    }

    /** {@return the canonical form of a body} */
    public CanonicalBody canonicalBody() {
        return values.canonicalBody;
    }

    /** {@return the listener for the ends of requests} */
    public FencingGuardObserver observer() {
        return values.observer;
    }

    private IdempotencyOptions with(Consumer<Values> change) {
        Values copy = values.clone();
        change.accept(copy);
        return new IdempotencyOptions(copy);
    }

    /** Changes only before the final field of its options publishes it. */
    private static final class Values implements Cloneable {
        String consumer = "idempotency-key";
        boolean required = false;
        Set<String> methods = Set.of("POST", "PATCH");
        int maxKeyLength = 255;
        int maxRequestBody = MIB;
        int maxResponseBody = 32 * 1024;
        Duration expiry = Duration.ofHours(24);
        Duration sweepInterval = Duration.ofMinutes(5);
        Duration maxWait = Duration.ofMillis(100);
        Duration timeLimit = Duration.ofSeconds(30);
        boolean storeServerErrors = false;
        int maxRunning = 0;
        Duration maxQueueTime = Duration.ofSeconds(5);
        int maxMemory = 32 * MIB;
        CanonicalBody canonicalBody = CanonicalBody.json();
        FencingGuardObserver observer = FencingGuardObserver.NONE;

        @Override
        public Values clone() {
            try {
                return (Values) super.clone();
            } catch (CloneNotSupportedException e) {
                throw new AssertionError(e);
            }
        }
    }
}
