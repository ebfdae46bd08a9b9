/** Compares the checkout with each release: API, artifacts, names, and programs. */
@NullMarked
package io.reactivelock.compatibility;

import org.jspecify.annotations.NullMarked;
