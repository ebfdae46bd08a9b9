/** Checks the poms, and the module names and classes of the published jars. */
@NullMarked
package io.reactivelock.modules;

import org.jspecify.annotations.NullMarked;
