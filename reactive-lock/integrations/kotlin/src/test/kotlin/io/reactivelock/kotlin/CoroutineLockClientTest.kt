package io.reactivelock.kotlin

import io.reactivelock.ChangesJvm
import io.reactivelock.DelegatingLockClient
import io.reactivelock.Lease
import io.reactivelock.LeaseLostException
import io.reactivelock.LockBackendException.Kind
import io.reactivelock.LockClient
import io.reactivelock.LockClientOptions
import io.reactivelock.LockRequest
import io.reactivelock.LogCapture
import io.reactivelock.shared.internal.framework.ScopedAcquire
import io.reactivelock.testkit.FaultyLockBackend
import io.reactivelock.testkit.InMemoryLockBackend
import io.reactivelock.testkit.LockFault
import io.reactivelock.testkit.LockOperation
import java.time.Duration
import java.util.concurrent.ConcurrentLinkedQueue
import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.CoroutineName
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.NonCancellable
import kotlinx.coroutines.TimeoutCancellationException
import kotlinx.coroutines.awaitCancellation
import kotlinx.coroutines.cancelAndJoin
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.currentCoroutineContext
import kotlinx.coroutines.flow.asFlow
import kotlinx.coroutines.flow.buffer
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.flow.flow
import kotlinx.coroutines.flow.flowOf
import kotlinx.coroutines.flow.toList
import kotlinx.coroutines.joinAll
import kotlinx.coroutines.launch
import kotlinx.coroutines.reactor.ReactorContext
import kotlinx.coroutines.reactor.awaitSingle
import kotlinx.coroutines.reactor.awaitSingleOrNull
import kotlinx.coroutines.runBlocking
import kotlinx.coroutines.withContext
import kotlinx.coroutines.withTimeout
import kotlinx.coroutines.yield
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.AfterEach
import org.junit.jupiter.api.DisplayName
import org.junit.jupiter.api.Test
import org.junit.jupiter.api.assertThrows
import reactor.core.publisher.Mono
import reactor.core.scheduler.Schedulers
import reactor.test.scheduler.VirtualTimeScheduler

@ChangesJvm("replaces the loggers")
class CoroutineLockClientTest {
    private val server = InMemoryLockBackend.create()
    private val client = LockClient.create(server)
    private val locks = CoroutineLockClient(client)
    private val request = LockRequest.of("lock").leaseTime(Duration.ofMinutes(5))

    private val isHeld get() = server.heldBy("lock").isPresent

    @AfterEach
    fun close() {
        client.close().block(Duration.ofMinutes(2))
    }

    /** Polls, because a cancel does not wait for the release that it sends. */
    private suspend fun expectFree() = withTimeout(30_000) { while (isHeld) yield() }

    @Test
    @DisplayName("A23: only the scoped calls let a framework's transaction keep their lock")
    fun marksItsScopedAcquires() = runBlocking<Unit> {
        val marks = ConcurrentLinkedQueue<Boolean>()
        fun Mono<Lease>.noted() = contextWrite { context -> context.also { marks += ScopedAcquire.isMarked(it) } }
        val observed = CoroutineLockClient(object : DelegatingLockClient(client) {
            override fun acquire(request: LockRequest) = super.acquire(request).noted()

            override fun tryAcquire(request: LockRequest) = super.tryAcquire(request).noted()
        })

        observed.withLock(request) { observed.acquire(LockRequest.of("manual")).release().awaitSingle() }
        observed.tryWithLock(request) { true }
        observed.withLockMany(request) { flowOf(1) }.toList()

        assertThat(marks).containsExactly(true, false, true, true)
    }

    @Test
    @DisplayName("C15: a stalled collector causes one warning, and a slow flow causes none")
    fun warnsOfAStalledCollector() = runBlocking<Unit> {
        val log = LogCapture()
        val time = VirtualTimeScheduler.create()
        val options = LockClientOptions.defaults().scheduler(time)
        val virtual = CoroutineLockClient(LockClient.create(InMemoryLockBackend.create(time), options))
        val slow = flow {
            repeat(2) {
                time.advanceTimeBy(Duration.ofHours(1))
                emit(it)
            }
        }

        virtual.withLockMany(request) { slow }.toList()
        assertThat(log.errContent).isEmpty()
        virtual.withLockMany(request) { flowOf(1, 2) }.collect { time.advanceTimeBy(Duration.ofHours(1)) }

        assertThat(log.errContent).containsOnlyOnce("Lock 'lock' is held by a stream")
    }

    @Test
    @DisplayName("A16: parallel coroutines that re-enter store each sale")
    fun parallelCoroutinesStoreEachSale() = runBlocking<Unit> {
        val again = request.waitTime(Duration.ofMinutes(1)).reentrant()
        var sold = 0
        locks.withLock(again) {
            coroutineScope {
                repeat(100) {
                    launch {
                        locks.withLock(again) {
                            val read = sold
                            yield()
                            sold = read + 1
                        }
                    }
                }
            }
        }
        assertThat(sold).isEqualTo(100)
    }

    @Test
    @DisplayName("A22: the collector of a flow re-enters its lock, and a parallel branch waits for the flow")
    fun aCollectorReenters() = runBlocking<Unit> {
        val again = request.waitTime(Duration.ofMinutes(1)).reentrant()
        val events = mutableListOf<String>()
        locks.withLock(again) {
            coroutineScope {
                launch { locks.withLock(again) { events += "branch" } }
                locks.withLockMany(again) { flowOf(1, 2) }.collect { line ->
                    yield()
                    locks.withLock(again) { events += "line $line" }
                    withContext(Dispatchers.Default) { locks.tryWithLock(again) { events += "try $line" } }
                }
            }
        }
        assertThat(events).containsExactly("line 1", "try 1", "line 2", "try 2", "branch")
    }

    @Test
    @DisplayName("A22: a collector that runs beside its flow waits for the end of that flow")
    fun aCollectorBehindABufferWaits() = runBlocking<Unit> {
        val again = request.waitTime(Duration.ofMinutes(1)).reentrant()
        val slow = flow {
            emit(1)
            repeat(10) { yield() }
            emit(2)
        }
        val booked = mutableListOf<Int>()
        locks.withLock(again) {
            locks.withLockMany(again) { slow }.buffer().collect { line -> locks.withLock(again) { booked += line } }
        }
        assertThat(booked).containsExactly(1, 2)
    }

    @Test
    @DisplayName("A22: the collector of a flow that outgrows its buffer learns the remedy")
    fun aCollectorBehindAFullBufferFails() = runBlocking<Unit> {
        val again = request.waitTime(Duration.ofMinutes(1)).reentrant()
        val lines = locks.withLockMany(again) { (1..1_000).asFlow() }.buffer()
        val impatient = again.waitTime(Duration.ofMillis(1))
        val end = runCatching { locks.withLock(again) { lines.collect { locks.withLock(impatient) {} } } }
        assertThat(end.exceptionOrNull()).hasMessageContaining("collect the stream")
    }

    @Test
    @DisplayName("B17: no work starts on a lost lease")
    fun startsNoWorkOnALostLease() = runBlocking<Unit> {
        var started = false
        val end = runCatching { locks.withLock(request.maxHold(Duration.ofNanos(1))) { started = true } }
        assertThat(end.exceptionOrNull()).isInstanceOf(LeaseLostException::class.java)
        assertThat(started).isFalse()
    }

    @Test
    @DisplayName("a failed release is logged, and does not replace the result")
    fun logsAFailedRelease() = runBlocking<Unit> {
        val network = FaultyLockBackend.around(server.anotherClient(), Schedulers.parallel())
        network.always(LockOperation.RELEASE, LockFault.refuse(Kind.PERMANENT))
        val failing = LockClient.create(network)
        val log = LogCapture()
        try {
            assertThat(CoroutineLockClient(failing).withLock(request) { 42 }).isEqualTo(42)
            assertThat(log.errContent).contains("Could not release lock 'lock'")
        } finally {
            failing.close().awaitSingleOrNull()
        }
    }

    @Test
    @DisplayName("C4: work runs under the lock, in the caller's context, and its result or failure follows the release")
    fun runsWorkUnderTheLockInTheCallersContext() = runBlocking<Unit>(CoroutineName("caller")) {
        val value = locks.withLock(request) { lease ->
            assertThat(isHeld).isTrue()
            assertThat(currentCoroutineContext()[CoroutineName]?.name).isEqualTo("caller")
            assertThat(innermost()).isSameAs(lease)
            42
        }
        assertThat(value).isEqualTo(42)
        assertThat(isHeld).isFalse()
        assertThat(locks.withLock<String?>(request) { null }).isNull()
        assertThrows<IllegalStateException> { runBlocking { locks.withLock(request) { error("work") } } }
        assertThat(isHeld).isFalse()
    }

    private suspend fun innermost(): Lease =
        Lease.current(currentCoroutineContext()[ReactorContext]!!.context).orElseThrow()

    @Test
    @DisplayName("A11: a nested acquire of the same lock is refused at once")
    fun refusesANestedAcquireOfTheSameLock() {
        assertThrows<IllegalStateException> { runBlocking { locks.withLock(request) { locks.withLock(request) { } } } }
    }

    @Test
    @DisplayName("the try forms return null while the lock is held")
    fun tryFormsReturnNullWhileTheLockIsHeld() = runBlocking<Unit> {
        val lease = locks.tryAcquire(request)!!
        assertThat(locks.tryAcquire(request)).isNull()
        assertThat(locks.tryWithLock(request) { "worked" }).isNull()
        assertThat(lease.release().awaitSingle()).isTrue()
        assertThat(locks.tryWithLock(request) { "worked" }).isEqualTo("worked")
    }

    @Test
    @DisplayName("C4: a cancelled coroutine keeps the lock until its work has ended, and then releases it")
    fun keepsTheLockUntilCancelledWorkHasEnded() = runBlocking<Unit> {
        val began = CompletableDeferred<Unit>()
        val held = CompletableDeferred<Boolean>()
        val working = launch {
            locks.withLock(request) {
                try {
                    began.complete(Unit)
                    awaitCancellation()
                } finally {
                    withContext(NonCancellable) {
                        yield()
                        held.complete(isHeld)
                    }
                }
            }
        }
        began.await()
        working.cancelAndJoin()
        assertThat(held.await()).isTrue()
        assertThat(isHeld).isFalse()
    }

    @Test
    @DisplayName("A3, G2: an acquire that is cancelled at any moment leaves no lock")
    fun aCancelledAcquireLeavesNoLock() = runBlocking<Unit> {
        val taken = ConcurrentLinkedQueue<Lease>()
        (0 until 8).map { worker ->
            launch(Dispatchers.Default) {
                repeat(250) { i ->
                    val acquiring = launch(Dispatchers.Default) { taken += locks.acquire(request.name("lock-$worker")) }
                    repeat((i + worker) % 20) { yield() }
                    acquiring.cancelAndJoin()
                    taken.forEach { if (it.name() == "lock-$worker") it.release().awaitSingle() }
                    taken.removeIf { it.name() == "lock-$worker" }
                }
            }
        }.joinAll()
        withTimeout(30_000) { while ((0 until 8).any { server.heldBy("lock-$it").isPresent }) yield() }
    }

    @Test
    @DisplayName("A3: work that withTimeout ends leaves no lock")
    fun aTimeoutLeavesNoLock() = runBlocking<Unit> {
        assertThrows<TimeoutCancellationException> {
            runBlocking { withTimeout(50) { locks.withLock(request) { awaitCancellation() } } }
        }
        expectFree()
    }

    @Test
    @DisplayName("B7: a loss cancels the work, and the call fails with the loss")
    fun aLossCancelsTheWork() = runBlocking<Unit> {
        val cancelled = CompletableDeferred<Unit>()
        val loss = assertThrows<LeaseLostException> {
            runBlocking {
                locks.withLock(request) {
                    launch { client.close().awaitSingleOrNull() }
                    try {
                        awaitCancellation()
                    } finally {
                        cancelled.complete(Unit)
                    }
                }
            }
        }
        assertThat(loss.loss().name()).isEqualTo("lock")
        assertThat(cancelled.isCompleted).isTrue()
    }

    @Test
    @DisplayName("C4: a flow holds the lock until its last value is collected, or its collector stops")
    fun aFlowHoldsTheLockWhileItIsCollected() = runBlocking<Unit> {
        val seen = mutableListOf<Boolean>()
        val flow = locks.withLockMany(request) { lease ->
            flow {
                assertThat(innermost()).isSameAs(lease)
                repeat(3) { emit(it) }
            }
        }
        assertThat(isHeld).isFalse()
        flow.collect { seen += isHeld }
        assertThat(seen).containsExactly(true, true, true)
        assertThat(isHeld).isFalse()
        assertThat(flow.first()).isZero()
        assertThat(isHeld).isFalse()
        assertThat(locks.withLockMany(request) { flowOf("a", "b") }.toList()).containsExactly("a", "b")
    }
}
