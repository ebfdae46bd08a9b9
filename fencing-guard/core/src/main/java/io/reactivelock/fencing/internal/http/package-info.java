/** The HTTP responses for the guard's exceptions. Internal: may change in any release. */
@NullMarked
package io.reactivelock.fencing.internal.http;

import org.jspecify.annotations.NullMarked;
