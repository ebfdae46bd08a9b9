package io.reactivelock.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a method that runs only on the elected leader. Other instances skip the method and return an empty result. Each
 * instance takes part in the election for as long as it runs, so the work stays on one instance. With {@link Locked},
 * each run goes to whichever instance acquires the lock first.
 *
 * <pre>{@code
 * @Scheduled(fixedDelay = 5000)
 * @LeaderOnly("billing")
 * public Mono<Void> bill() {
 *     return orders.bill();
 * }
 * }</pre>
 *
 * <p>A reactive method checks the leadership on subscription, and has the leader's lease in the Reactor Context. A
 * blocking method has the lease on its thread, and returns null or an empty {@code Optional} if it is skipped. The
 * application's guards advance the fence at the start of each term, so that the leader's writes are fenced. If the
 * leadership is lost, the work is stopped and fails with {@link io.reactivelock.LeaseLostException}.
 *
 * <p>At shutdown, the leader starts no new call, and keeps its lock until the running calls end or Spring's shutdown
 * timeout passes. If a guard rejects its token, as after cleanup has deleted its fence, the leader steps down and
 * campaigns for a higher one.
 *
 * <p>An instance that schedules none of the election's {@code @Scheduled} methods does not campaign, because they would
 * run nowhere while it leads. A direct call makes it campaign for one lease time, and waits for the result. If it
 * wins, it hands over as soon as that time has passed and no call is running.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Documented
public @interface LeaderOnly {
    /**
     * Names the election. Methods with the same name run on the same instance. The election uses the settings of
     * {@code reactive-lock.defaults}, but its lease is always renewed and has no minimum hold time. If
     * {@code max-hold} is set, it limits each call instead of the whole term.
     *
     * @return a lock name, which may contain <code>${...}</code> placeholders
     */
    String value();

    /**
     * Controls whether the method's writes are checked, like {@link Locked#fenced}. The methods of an election share
     * one token, so a reactive method's writes are still checked if another method of its election is fenced.
     *
     * @return the fencing mode; by default, the method is fenced
     */
    Locked.Fencing fenced() default Locked.Fencing.AUTO;
}
