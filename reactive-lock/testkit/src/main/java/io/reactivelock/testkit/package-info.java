/**
 * Test support for applications, backends and adapters.
 *
 * <p>To test code that takes locks, use {@link io.reactivelock.testkit.InMemoryLockBackend} with real or virtual time.
 * {@link io.reactivelock.testkit.FaultyLockBackend} loses, delays, repeats or rejects requests as the test specifies.
 *
 * <pre>{@code
 * VirtualTimeScheduler scheduler = VirtualTimeScheduler.create();
 * InMemoryLockBackend server = InMemoryLockBackend.create(scheduler);
 * FaultyLockBackend network = FaultyLockBackend.around(server, scheduler);
 * LockClient locks = LockClient.create(network, LockClientOptions.defaults().scheduler(scheduler));
 *
 * network.always(LockOperation.RENEW, LockFault.loseReply());
 * StepVerifier.create(locks.withLock(LockRequest.of("order:42"), lease -> Mono.never()))
 *         .then(() -> scheduler.advanceTimeBy(Duration.ofSeconds(30)))
 *         .verifyError(LeaseLostException.class);
 * }</pre>
 *
 * <p>To test a backend, implement the contracts that apply and inherit their tests:
 * {@link io.reactivelock.testkit.LockBackendContract}, {@link io.reactivelock.testkit.WaitQueueContract},
 * {@link io.reactivelock.testkit.LossSignalsContract}, {@link io.reactivelock.testkit.LockNotesContract},
 * {@link io.reactivelock.testkit.LockDirectoryContract}, {@link io.reactivelock.testkit.LockListingContract},
 * {@link io.reactivelock.testkit.DirectoryQueueContract}, {@link io.reactivelock.testkit.PermitsContract},
 * {@link io.reactivelock.testkit.PermitHandOffContract} and {@link io.reactivelock.testkit.ForeignEntryContract}.
 *
 * <p>To test a client or an adapter, implement {@link io.reactivelock.testkit.LockClientContract},
 * {@link io.reactivelock.testkit.LockCancellationContract} and {@link io.reactivelock.testkit.LockQueueContract}.
 *
 * <p>With the system property {@code reactivelock.delay}, which slows the servers of
 * {@code reactive-lock-test-servers} down, the contracts with hundreds of calls run fewer rounds.
 *
 * <p>{@link io.reactivelock.testkit.LeftoversExtension} fails test classes that leak buffers or threads. Nothing in
 * this package needs a server; {@code reactive-lock-test-servers} provides real ones.
 */
@NullMarked
package io.reactivelock.testkit;

import org.jspecify.annotations.NullMarked;
