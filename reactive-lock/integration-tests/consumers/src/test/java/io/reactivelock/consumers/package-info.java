/** Projects of users, which see the installed artifacts and nothing of this build. */
@NullMarked
package io.reactivelock.consumers;

import org.jspecify.annotations.NullMarked;
