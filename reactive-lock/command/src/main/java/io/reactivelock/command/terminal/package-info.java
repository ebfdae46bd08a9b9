/** The streams, texts and exit codes that the caller of {@code rlock} sees. */
@NullMarked
package io.reactivelock.command.terminal;

import org.jspecify.annotations.NullMarked;
