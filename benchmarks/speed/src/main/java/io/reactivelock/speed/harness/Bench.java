package io.reactivelock.speed.harness;

import java.nio.file.Path;
import java.util.function.Consumer;

/**
 * The environment of a run.
 *
 * @param plan the size of the run
 * @param redis the {@code redis://} URI of the server that all subjects share
 * @param results an existing directory for the raw results
 * @param progress receives the name of each step as it starts
 */
public record Bench(SpeedPlan plan, String redis, Path results, Consumer<String> progress) {}
