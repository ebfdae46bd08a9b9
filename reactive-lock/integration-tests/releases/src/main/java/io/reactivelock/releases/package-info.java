/** Sources and jars of the released commits, and programs that run on them. */
@NullMarked
package io.reactivelock.releases;

import org.jspecify.annotations.NullMarked;
