/** The SQL databases of the locks and the guard: their products, their schemas, and the factories to use. */
@NullMarked
package io.reactivelock.spring.internal.databases;

import org.jspecify.annotations.NullMarked;
