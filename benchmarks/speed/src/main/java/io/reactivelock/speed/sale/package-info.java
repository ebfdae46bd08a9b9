/** Benchmarks of a whole sale: lock an item, read and write its stock in one transaction, and unlock. */
@NullMarked
package io.reactivelock.speed.sale;

import org.jspecify.annotations.NullMarked;
