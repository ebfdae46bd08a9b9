/** Parses the address of a store or guard, and opens it with its driver. */
@NullMarked
package io.reactivelock.command.store;

import org.jspecify.annotations.NullMarked;
