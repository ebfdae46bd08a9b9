package io.reactivelock.generated.programs

import java.util.concurrent.CompletableFuture
import java.util.concurrent.Executor
import java.util.concurrent.TimeoutException
import kotlin.coroutines.CoroutineContext
import kotlinx.coroutines.CancellableContinuation
import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.CoroutineDispatcher
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Delay
import kotlinx.coroutines.DisposableHandle
import kotlinx.coroutines.InternalCoroutinesApi
import kotlinx.coroutines.NonCancellable
import kotlinx.coroutines.SupervisorJob
import kotlinx.coroutines.asCoroutineDispatcher
import kotlinx.coroutines.async
import kotlinx.coroutines.awaitAll
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.flow.SharingStarted
import kotlinx.coroutines.flow.asFlow
import kotlinx.coroutines.flow.buffer
import kotlinx.coroutines.flow.collect
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.flow.flow
import kotlinx.coroutines.flow.map
import kotlinx.coroutines.flow.merge
import kotlinx.coroutines.flow.retry
import kotlinx.coroutines.flow.shareIn
import kotlinx.coroutines.launch
import kotlinx.coroutines.reactor.awaitSingle
import kotlinx.coroutines.reactor.awaitSingleOrNull
import kotlinx.coroutines.reactor.mono
import kotlinx.coroutines.withContext
import kotlinx.coroutines.withTimeoutOrNull
import reactor.core.publisher.Mono

/** Programs of Kotlin coroutines and flows. */
internal class CoroutineStyle : Style {
    override fun has(shape: Shape) = true

    override fun run(step: Step, leaves: Leaves, interrupt: Runnable): Mono<Void> {
        val dispatcher = leaves.executor().asCoroutineDispatcher()
        val application = CoroutineScope(SupervisorJob() + dispatcher)
        return mono(dispatcher) { Block(leaves, application, interrupt, interrupt).run(step) }.then()
    }
}

/**
 * A place in a program.
 *
 * @param application a scope that outlives the work
 * @param escape interrupts the nearest code that does not wait for its cancelled children
 */
private class Block(
    val leaves: Leaves,
    val application: CoroutineScope,
    val interrupt: Runnable,
    val escape: Runnable,
) {
    suspend fun run(step: Step) {
        when (step.shape()) {
            Shape.EARLY_WRITE, Shape.SPLIT_WRITE -> {
                val rest = leaves.firstHalf(step).awaitSingle()
                run(step.part(0))
                rest.awaitSingleOrNull()
            }
            Shape.SEQUENCE -> step.parts().forEach { run(it) }
            Shape.PARALLEL -> coroutineScope { step.parts().map { async { run(it) } }.awaitAll() }
            Shape.TIMEOUT -> {
                val timer = Timer(leaves.executor())
                withContext(timer) { withTimeoutOrNull(1) { child(timer::fire).run(step.part(0)) } }
                    ?: throw TimeoutException()
            }
            Shape.FAILING_SIBLING -> coroutineScope {
                val interrupted = CompletableDeferred<Boolean>()
                launch { check(!interrupted.await()) { "the sibling failed" } }
                child { interrupted.complete(true) }.run(step.part(0))
                interrupted.complete(false)
            }
            Shape.FASTER_SIBLING -> {
                val sibling = CompletableDeferred<Unit>()
                val part = flow { emit(child { sibling.complete(Unit) }.run(step.part(0))) }
                merge(part, flow { emit(sibling.await()) }).first()
            }
            // catches a cancellation too, as much application code does
            Shape.FALLBACK -> runCatching { run(step.part(0)) }.onFailure { run(step.part(1)) }
            Shape.RETRY -> flow { emit(run(step.part(0))) }.retry(1).collect()
            Shape.CACHE -> flow { emit(runCatching { outside(interrupt).run(step.part(0)) }) }
                .shareIn(application, SharingStarted.Lazily, replay = 1)
                .first()
                .getOrThrow()
            Shape.FUTURE -> application.async { outside(interrupt).run(step.part(0)) }.await()
            Shape.DETACHED -> application.async { runCatching { outside {}.run(step.part(0)) } }
            Shape.NON_CANCELLABLE -> withContext(NonCancellable) { child(escape).run(step.part(0)) }
            Shape.FLOW -> step.parts().asFlow().map { run(it) }.buffer().collect()
            else -> leaves.of(step, interrupt).awaitSingleOrNull()
        }
    }

    private fun child(interrupt: Runnable) = Block(leaves, application, interrupt, escape)

    private fun outside(interrupt: Runnable) = Block(leaves, application, interrupt, interrupt)
}

/** A dispatcher that fires its timeouts at a signal. */
@OptIn(InternalCoroutinesApi::class)
private class Timer(private val executor: Executor) : CoroutineDispatcher(), Delay {
    private val fired = CompletableFuture<Unit>()

    fun fire() {
        fired.complete(Unit)
    }

    override fun dispatch(context: CoroutineContext, block: Runnable) = executor.execute(block)

    override fun invokeOnTimeout(timeMillis: Long, block: Runnable, context: CoroutineContext): DisposableHandle {
        val timeout = fired.thenRun(block)
        return DisposableHandle { timeout.cancel(false) }
    }

    override fun scheduleResumeAfterDelay(timeMillis: Long, continuation: CancellableContinuation<Unit>) =
        throw UnsupportedOperationException("programs wait for signals, and never for a delay")
}
