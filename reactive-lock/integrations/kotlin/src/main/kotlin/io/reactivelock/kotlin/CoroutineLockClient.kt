package io.reactivelock.kotlin

import io.reactivelock.Lease
import io.reactivelock.LeaseLostException
import io.reactivelock.LockClient
import io.reactivelock.LockRequest
import io.reactivelock.shared.internal.StreamDemand
import io.reactivelock.shared.internal.framework.ScopedAcquire
import io.reactivelock.shared.internal.tokens.KnownTurns
import java.util.concurrent.ConcurrentHashMap
import kotlin.coroutines.CoroutineContext
import kotlin.coroutines.resumeWithException
import kotlinx.coroutines.CoroutineStart
import kotlinx.coroutines.ExperimentalCoroutinesApi
import kotlinx.coroutines.Job
import kotlinx.coroutines.NonCancellable
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.currentCoroutineContext
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.emitAll
import kotlinx.coroutines.flow.flow
import kotlinx.coroutines.flow.flowOn
import kotlinx.coroutines.flow.onEach
import kotlinx.coroutines.job
import kotlinx.coroutines.launch
import kotlinx.coroutines.reactor.ReactorContext
import kotlinx.coroutines.reactor.asCoroutineContext
import kotlinx.coroutines.reactor.awaitSingleOrNull
import kotlinx.coroutines.suspendCancellableCoroutine
import kotlinx.coroutines.withContext
import reactor.core.publisher.Mono
import reactor.util.Loggers
import reactor.util.context.Context

/**
 * A lock client for coroutines. It has the same results, failures and options as the [LockClient] that it wraps. It is
 * thread-safe. The caller closes the wrapped client.
 *
 * ```
 * val locks = CoroutineLockClient(LockClient.create(RedisLockBackend.create("redis://localhost")))
 * val receipt = locks.withLock(LockRequest.of("order:42")) { charge(order) }
 * ```
 */
public class CoroutineLockClient(private val locks: LockClient) {
    /**
     * Acquires a lock, runs the work and releases the lock, like [LockClient.withLock]. The work runs in the caller's
     * context. Its Reactor context contains the lease, so that a guard can find it.
     *
     * If the caller is cancelled, the lock stays held until the work has ended, including its `finally` blocks. If the
     * lease is lost, the work is cancelled and this function throws [LeaseLostException]. A failed release is logged:
     * the lock then expires after its lease time.
     */
    public suspend fun <T> withLock(request: LockRequest, work: suspend (Lease) -> T): T =
        under(acquireScoped(request), work)

    /** Tries once, and runs the work like [withLock]. Returns null without running the work if the lock is held. */
    public suspend fun <T : Any> tryWithLock(request: LockRequest, work: suspend (Lease) -> T): T? =
        locks.tryAcquire(request).contextWrite(ScopedAcquire::mark).awaitLease(request)?.let { under(it, work) }

    /**
     * Returns a flow that acquires the lock for each collection, like [withLock]. The lock is held until the last value
     * has been collected. If the flow re-enters a lock, its collector can re-enter that lock too.
     */
    public fun <T> withLockMany(request: LockRequest, work: (Lease) -> Flow<T>): Flow<T> = flow {
        val lease = acquireScoped(request)
        val outer = if (lease.isReentry) Lease.current(reactorContext(), lease.name()).orElse(null) else null
        val caller = currentCoroutineContext()[Job]
        hold(lease) {
            val values = work(lease).flowOn(contextOf(lease)).trackDemand(lease)
            if (outer == null) {
                emitAll(values)
            } else {
                CollectedTurn(outer, lease, caller, currentCoroutineContext().job).use { turn ->
                    emitAll(values.onEach { turn.noteEmission() })
                }
            }
        }
    }

    /**
     * Acquires a lock, like [LockClient.acquire]. The caller must release the returned lease. A cancellation before
     * this function returns, for example by `withTimeout`, leaves no lock behind.
     */
    public suspend fun acquire(request: LockRequest): Lease = checkNotNull(locks.acquire(request).awaitLease(request))

    /** Tries once to acquire a lock, like [LockClient.tryAcquire]. Returns null if the lock is held. */
    public suspend fun tryAcquire(request: LockRequest): Lease? = locks.tryAcquire(request).awaitLease(request)

    private suspend fun acquireScoped(request: LockRequest): Lease =
        checkNotNull(locks.acquire(request).contextWrite(ScopedAcquire::mark).awaitLease(request))

    /** Lets the client warn of a stalled collector, which has no demand while it handles a value. */
    private fun <T> Flow<T>.trackDemand(lease: Lease): Flow<T> = if (lease !is StreamDemand.Source) this else flow {
        val demand = lease.trackDemand()
        try {
            demand.requested(1)
            collect { value ->
                demand.emitted()
                emit(value)
                demand.requested(1)
            }
        } finally {
            demand.stop()
        }
    }

    private suspend fun <T> under(lease: Lease, work: suspend (Lease) -> T): T =
        hold(lease) { withContext(contextOf(lease)) { work(lease) } }

    private suspend fun <T> hold(lease: Lease, work: suspend () -> T): T =
        try {
            if (!lease.isValid) failIfLost(lease)
            coroutineScope {
                val loss = launch(start = CoroutineStart.UNDISPATCHED) { failIfLost(lease) }
                work().also { loss.cancel() }
            }.also { if (!lease.isValid) failIfLost(lease) }
        } finally {
            withContext(NonCancellable) { release(lease).awaitSingleOrNull() }
        }

    private fun release(lease: Lease): Mono<Boolean> = lease.release()
        .doOnError {
            Loggers.getLogger(LockClient::class.java)
                .warn("Could not release lock '${lease.name()}'; it expires after its lease time", it)
        }
        .onErrorComplete()

    /** Waits until the lease ends, and throws if it was lost. */
    private suspend fun failIfLost(lease: Lease) {
        lease.lost().awaitSingleOrNull()?.let { throw LeaseLostException(it) }
    }

    private suspend fun contextOf(lease: Lease): CoroutineContext = lease.putInto(reactorContext()).asCoroutineContext()

    private suspend fun reactorContext(): Context = currentCoroutineContext()[ReactorContext]?.context ?: Context.empty()

    /** The collector of a flow enters the turn of that flow. */
    private suspend fun callerContext(request: LockRequest): Context {
        val context = reactorContext()
        val job = currentCoroutineContext()[Job]
        if (job == null || !request.isReentrant || context.isEmpty) return context
        val outer = Lease.current(context, request.name()).orElse(null) ?: return context
        return CollectedTurn.inPlaceOf(outer, job)?.putInto(context) ?: context
    }

    /** Awaits the lease, and releases it if it races with a cancellation. `awaitSingle` would drop it. */
    private suspend fun Mono<Lease>.awaitLease(request: LockRequest): Lease? {
        val context = callerContext(request)
        return suspendCancellableCoroutine { caller ->
            val acquire = contextWrite { it.putAll(context.readOnly()) }.subscribe(
                { lease -> caller.resume(lease) { _, dropped, _ -> release(dropped).subscribe() } },
                caller::resumeWithException,
                { if (caller.isActive) caller.resume(null) { _, _, _ -> } },
            )
            caller.invokeOnCancellation { acquire.dispose() }
        }
    }
}

/**
 * The turn of a flow that has re-entered a lock, while it is collected. The collector has the outer lease in its
 * context, and would wait for the flow that waits for it. The job of a request identifies the collector. (A22)
 *
 * @param caller the job that has called `collect`
 * @param scope the job in which the flow and its collector run
 */
private class CollectedTurn(
    private val outer: Lease,
    private val lease: Lease,
    private val caller: Job?,
    private val scope: Job,
) : AutoCloseable {
    @Volatile
    private var hasEmitted = false

    init {
        RUNNING.merge(outer, listOf(this)) { earlier, own -> earlier + own }
    }

    fun noteEmission() {
        if (!hasEmitted) {
            hasEmitted = true
            KnownTurns.of(lease.token())?.noteEmission()
        }
    }

    override fun close() {
        RUNNING.computeIfPresent(outer) { _, all -> (all - this).ifEmpty { null } }
    }

    /** The flow is suspended while its collector runs, so nothing runs in parallel. */
    private fun isCollector(job: Job) = job === caller || scope in path(job)

    companion object {
        /** The turns below each outer lease, the innermost last. */
        private val RUNNING = ConcurrentHashMap<Lease, List<CollectedTurn>>()

        @OptIn(ExperimentalCoroutinesApi::class)
        private fun path(job: Job): Sequence<Job> = generateSequence(job) { it.parent }

        /** Returns the lease that a job re-enters in place of that of its context, or null if it collects no flow. */
        fun inPlaceOf(outer: Lease, job: Job): Lease? = RUNNING[outer]?.lastOrNull { it.isCollector(job) }?.lease
    }
}
