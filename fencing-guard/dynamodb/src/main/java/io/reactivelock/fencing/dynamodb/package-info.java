/**
 * The fencing guard for DynamoDB items: {@link io.reactivelock.fencing.dynamodb.DynamoFencingGuard}.
 *
 * <pre>{@code
 * DynamoFencingGuard guard = DynamoFencingGuard.create(client, "stock", "sku");
 * guard.withLock(locks, LockRequest.of("item:42"), lease -> guard.get()
 *                 .map(item -> Long.parseLong(item.get("units").n()) - 1)
 *                 .flatMap(left -> guard.update(update -> update
 *                         .updateExpression("SET units = :left")
 *                         .expressionAttributeValues(Map.of(":left", AttributeValue.fromN(left.toString()))))))
 *         .block();
 * }</pre>
 */
@NullMarked
package io.reactivelock.fencing.dynamodb;

import org.jspecify.annotations.NullMarked;
