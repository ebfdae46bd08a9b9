/** Helpers that the packages of this module share. They change without notice. */
@NullMarked
package io.reactivelock.spring.internal;

import org.jspecify.annotations.NullMarked;
