/** The injected faults. Each {@link io.reactivelock.chaos.fault.Fault} harms real servers, networks or processes. */
@NullMarked
package io.reactivelock.chaos.fault;

import org.jspecify.annotations.NullMarked;
