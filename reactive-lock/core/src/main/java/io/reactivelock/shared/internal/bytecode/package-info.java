/**
 * Reads an application's class files, for any framework. This package is not API.
 *
 * <p>{@code ClassFiles} is the only reader. {@code LoaderInspector} uses it to decide whether a cached method can read
 * a database, and {@code DatabaseTypes} names the APIs and the entities that it looks for. {@code CacheInventory}
 * combines its verdicts into the caches that a holder must not read.
 */
@NullMarked
package io.reactivelock.shared.internal.bytecode;

import org.jspecify.annotations.NullMarked;
