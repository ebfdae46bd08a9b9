/**
 * The program {@code rlock}. {@link io.reactivelock.command.Main} has the table of its commands, and
 * {@code docs/rlock.md} is its manual. The main thread blocks, because the program does one thing at a time.
 */
@NullMarked
package io.reactivelock.command;

import org.jspecify.annotations.NullMarked;
