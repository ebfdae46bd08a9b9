/** Starts the user's program, passes signals on, and ends its processes. */
@NullMarked
package io.reactivelock.command.process;

import org.jspecify.annotations.NullMarked;
