package io.reactivelock.generated.programs;

import java.util.Set;

/**
 * The result of one run.
 *
 * @param strayWrite whether the program tried to write after the end of its work
 * @param usurped whether a usurper advanced the fence during the call
 */
record Report(Set<Fault> faults, Outcome outcome, boolean strayWrite, boolean usurped, String evidence) {}
