package io.reactivelock.conformance;

/** A group of scenarios that one driver runs. */
enum Contract {
    /** {@link WriteContract}, which every entry point runs. */
    WRITES,
    /** {@link EntityScenarios}. */
    ENTITIES,
    /** {@link JoiningScenarios}. */
    JOINING,
    /** {@link io.reactivelock.conformance.framework.FrameworkContract}. */
    FRAMEWORK
}
