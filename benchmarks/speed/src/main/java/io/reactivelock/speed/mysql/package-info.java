/** Benchmarks of locks and fenced writes in MySQL and MariaDB. */
@NullMarked
package io.reactivelock.speed.mysql;

import org.jspecify.annotations.NullMarked;
