package io.reactivelock.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a Spring Data R2DBC repository as fenced: each write needs the lease of its resource, and the database checks
 * the lease's fencing token. Annotate a repository, an entity (to fence all its repositories) or a single repository
 * method. The most specific annotation wins.
 *
 * <pre>{@code
 * @Fenced(resource = "item:#{#sku}")
 * interface StockRepository extends ReactiveCrudRepository<Stock, String> {
 *     @Modifying
 *     @Query("UPDATE stock SET units = units - :n WHERE sku = :sku")
 *     Mono<Integer> take(String sku, int n);
 * }
 * }</pre>
 *
 * <pre>{@code
 * guard.withLock(locks, LockRequest.of("item:42"), lease -> stock.take("42", 1)).subscribe();
 * }</pre>
 *
 * <p>Write methods are the {@code save}, {@code delete} and {@code remove} methods, {@code @Modifying} queries, and
 * methods that carry this annotation themselves, as an {@code UPDATE ... RETURNING} must. Reads are not affected. A
 * default method is fenced only through the methods that it calls.
 *
 * <p>On subscription, a write method finds the leases of its resources in the Reactor Context, checks all their tokens
 * in one statement, and then writes in the same transaction. It joins the current Spring transaction, or opens one and
 * commits it before the result completes. A cancellation rolls back, as usual in Spring.
 *
 * <p>Besides its own errors, a write fails with {@link UnfencedWriteException} if a resource has no lease in the
 * Reactor Context, with {@code StaleTokenException} if a later holder has taken over, and with
 * {@code FencingGuardException} if the check could not run. For example, the check cannot run in a read-only
 * transaction, or inside a savepoint ({@code Propagation.NESTED}) without an earlier check outside it.
 *
 * <p>Reactor and Kotlin coroutine repositories are supported. Types of RxJava and other libraries carry no Reactor
 * Context, so a write method that returns one always fails with {@link UnfencedWriteException}.
 *
 * <p>The application fails to start if the repository is not an R2DBC repository, a write method is not reactive or
 * returns a future, or an expression cannot be parsed.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
public @interface Fenced {
    /**
     * Names the resources that a method writes. A resource has the same name as its lock. Each entry is either a
     * template, like the name of {@link Locked} (<code>item:#{#sku}</code>), or a single SpEL expression
     * ({@code 'item:' + sku}), which may also return a collection of names. All resources of a call are checked
     * together.
     *
     * <p>If the method takes entities ({@code save}, {@code saveAll}, {@code deleteAll}), an expression can read the
     * properties of each entity. If it takes ids ({@code deleteById}), the id is available under its property name. In
     * all other methods, the arguments are the properties. Arguments are also always available as variables
     * ({@code #sku}). In a template, a variable that matches no argument is read as a property. Beans are not
     * available. Entities from a publisher are collected first.
     *
     * @return the resources, or none to use the name of the innermost lock
     */
    String[] resource() default {};
}
