package io.reactivelock.fencing.mongodb;

import static com.mongodb.client.model.Filters.and;
import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Filters.lt;
import static com.mongodb.client.model.Filters.lte;
import static com.mongodb.client.model.Filters.or;
import static com.mongodb.client.model.Updates.combine;
import static com.mongodb.client.model.Updates.set;

import com.mongodb.ErrorCategory;
import com.mongodb.MongoConnectionPoolClearedException;
import com.mongodb.MongoException;
import com.mongodb.MongoNodeIsRecoveringException;
import com.mongodb.MongoNotPrimaryException;
import com.mongodb.MongoOperationTimeoutException;
import com.mongodb.MongoSocketException;
import com.mongodb.MongoTimeoutException;
import com.mongodb.MongoWriteConcernException;
import com.mongodb.ReadPreference;
import com.mongodb.WriteConcern;
import com.mongodb.client.model.Projections;
import com.mongodb.client.model.UpdateOptions;
import com.mongodb.client.result.UpdateResult;
import com.mongodb.reactivestreams.client.MongoCollection;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.RecordFencingGuard;
import io.reactivelock.spi.WriteAccess;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.bson.Document;
import org.bson.conversions.Bson;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/**
 * A fencing guard that rejects writes of stale holders to a MongoDB document. The resource is the document's
 * {@code _id}, a string. The fields {@code fence} and {@code fence_holder} store the fence, and every update filters on
 * them.
 *
 * <pre>{@code
 * MongoFencingGuard guard = MongoFencingGuard.create(database.getCollection("stock"));
 * guard.withLock(locks, LockRequest.of("item:42"), lease -> guard.update(Updates.inc("units", -1))).block();
 * }</pre>
 *
 * <p>Writes wait for the journals of a majority, regardless of the collection's write concern, so an election cannot
 * undo a fence. The first advance creates a missing document. Deleting a document deletes its fence.
 *
 * <p>An operation times out after 30 s, unless the collection has a {@code timeoutMS}. After a timeout or a step-down,
 * the outcome of an update is {@link Kind#UNKNOWN}. The driver's own retry has no second effect.
 *
 * <p>Thread-safe. The guard does not close the client. See {@code docs/fencing-other-stores.md}.
 */
public final class MongoFencingGuard extends RecordFencingGuard {
    private static final String ID = "_id";
    private static final String FENCE = "fence";
    private static final String HOLDER = "fence_holder";
    private static final int TIMEOUT_SECONDS = 30;

    /** Two retries, because the first can reach the former primary again. */
    private static final int ADVANCE_RETRIES = 2;

    /** Codes of a step-down, a shutdown, an interruption, a conflict, a time limit or an unreachable shard. */
    private static final Set<Integer> INTERRUPTED =
            Set.of(6, 7, 24, 50, 89, 91, 112, 133, 134, 189, 262, 9001, 10107, 11600, 11601, 11602, 13435, 13436);

    /** Unauthorized, and the quota of Atlas. The server checks both before it recognises the driver's repeat. */
    private static final Set<Integer> DENIED = Set.of(13, 8000);

    /** Codes for a repeat whose first result the server has forgotten. */
    private static final Set<Integer> FORGOTTEN = Set.of(217, 225);

    private final MongoCollection<Document> collection;
    private final WriteAccess access = new WriteAccess(failure -> has(failure, DENIED));

    private MongoFencingGuard(MongoCollection<Document> collection, FencingGuardOptions options) {
        super(options);
        MongoCollection<Document> limited = collection.getTimeout(TimeUnit.MILLISECONDS) == null
                ? collection.withTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                : collection;
        this.collection = limited.withWriteConcern(WriteConcern.MAJORITY.withJournal(true))
                .withReadPreference(ReadPreference.primary());
    }

    /**
     * Creates a guard with default options.
     *
     * @param collection the collection of the guarded documents; the guard does not close its client
     * @return the guard
     */
    public static MongoFencingGuard create(MongoCollection<Document> collection) {
        return create(collection, FencingGuardOptions.defaults());
    }

    /**
     * Creates a guard with the given options.
     *
     * @param collection the collection of the guarded documents; the guard does not close its client
     * @param options the number of grants that {@code withLock} tries, and the observer; the timeouts are ignored
     * @return the guard
     */
    public static MongoFencingGuard create(MongoCollection<Document> collection, FencingGuardOptions options) {
        return new MongoFencingGuard(collection, options);
    }

    /**
     * Updates the document if its fence matches the token. The holder must have advanced.
     *
     * @param id the document's {@code _id}, which is the resource
     * @param token the lease's fencing token
     * @param update the update; it must not change the fence fields
     * @return a Mono that completes when a majority has stored the update
     */
    public Mono<Void> update(String id, FencingToken token, Bson update) {
        Bson fenced = and(eq(ID, id), eq(FENCE, token.value()), eq(HOLDER, holder(token)));
        return guarded(
                id,
                token,
                send(id, fenced, update, new UpdateOptions())
                        .flatMap(result -> result.getMatchedCount() == 0 ? refused() : Mono.empty()));
    }

    /**
     * Calls {@link #update(String, FencingToken, Bson)} with the lease in the Reactor Context.
     *
     * @param update the update; it must not change the fence fields
     * @return a Mono that completes when a majority has stored the update
     */
    public Mono<Void> update(Bson update) {
        return withCurrentLease(lease -> update(lease.name(), lease.token(), update));
    }

    /** Raises the fence. With a higher fence, the filter matches nothing and the upsert fails with a duplicate key. */
    @Override
    protected Mono<Void> raise(String id, FencingToken token) {
        Bson lower =
                or(eq(FENCE, null), lt(FENCE, token.value()), and(eq(FENCE, token.value()), eq(HOLDER, holder(token))));
        return store(id, and(eq(ID, id), lower), StoredFence.of(token), new UpdateOptions().upsert(true))
                .onErrorResume(MongoFencingGuard::isDuplicate, e -> refused())
                .then();
    }

    @Override
    protected Mono<Void> replaceFence(String id, StoredFence fence) {
        return store(id, and(eq(ID, id), lte(FENCE, fence.token())), fence, new UpdateOptions())
                .flatMap(result -> result.getMatchedCount() == 0 ? refused() : Mono.empty());
    }

    /** Storing a fence is idempotent, so it can be repeated even with {@code retryWrites=false}. */
    private Mono<UpdateResult> store(String id, Bson filter, StoredFence fence, UpdateOptions options) {
        Bson update = combine(set(FENCE, fence.token()), set(HOLDER, fence.holder()));
        Mono<UpdateResult> attempt = send(id, filter, update, options);
        // The first attempt may have stored the fence, so only a higher fence makes the outcome known. (A12)
        return attempt.onErrorResume(
                MongoFencingGuard::wasInterrupted,
                first -> attempt.retryWhen(Retry.max(ADVANCE_RETRIES - 1).filter(MongoFencingGuard::wasInterrupted))
                        .onErrorMap(later -> isDuplicate(later) ? later : first));
    }

    private Mono<UpdateResult> send(String id, Bson filter, Bson update, UpdateOptions options) {
        return access.observe(
                Mono.defer(() -> Mono.from(collection.updateOne(filter, update, options))),
                denial -> new FencingGuardException(
                        Kind.UNKNOWN,
                        "document '" + FencingGuardException.excerpt(id) + "' may have been written before a denial: "
                                + denial.getMessage() + "; check the data before you repeat a write",
                        denial));
    }

    private static boolean isDuplicate(Throwable failure) {
        return failure instanceof MongoException error
                && ErrorCategory.fromErrorCode(error.getCode()) == ErrorCategory.DUPLICATE_KEY;
    }

    @Override
    protected Mono<StoredFence> read(String id) {
        return Mono.from(collection.find(eq(ID, id)).projection(Projections.include(FENCE, HOLDER)))
                .filter(document -> document.get(FENCE) != null)
                .map(document -> new StoredFence(document.getLong(FENCE), document.getString(HOLDER)));
    }

    @Override
    protected @Nullable Kind kind(Throwable failure) {
        if (failure instanceof MongoOperationTimeoutException
                || failure instanceof MongoSocketException
                || failure instanceof MongoWriteConcernException
                || failure instanceof MongoNotPrimaryException
                || failure instanceof MongoNodeIsRecoveringException
                || wasInterrupted(failure)
                || has(failure, FORGOTTEN)) {
            return Kind.UNKNOWN;
        }
        // the driver found no server or no connection, and sent nothing
        return failure instanceof MongoTimeoutException || failure instanceof MongoConnectionPoolClearedException
                ? Kind.TRANSIENT
                : null;
    }

    private static boolean wasInterrupted(Throwable failure) {
        return has(failure, INTERRUPTED);
    }

    private static boolean has(Throwable failure, Set<Integer> codes) {
        return failure instanceof MongoException error && codes.contains(error.getCode());
    }

    private static String holder(FencingToken token) {
        return token.holder().toString();
    }
}
