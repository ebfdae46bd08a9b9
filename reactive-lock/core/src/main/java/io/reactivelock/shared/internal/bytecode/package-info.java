/** Reads an application's class files for the frameworks' startup checks. This package is not API. */
@NullMarked
package io.reactivelock.shared.internal.bytecode;

import org.jspecify.annotations.NullMarked;
