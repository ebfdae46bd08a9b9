/** The chaos run that drops packets between hosts in network namespaces of its own. */
@NullMarked
package io.reactivelock.network;

import org.jspecify.annotations.NullMarked;
