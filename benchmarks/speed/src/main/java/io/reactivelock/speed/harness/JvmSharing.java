package io.reactivelock.speed.harness;

/** A subject that shares its JVM with other subjects, so that their common libraries warm up only once. */
public interface JvmSharing {
    /** Returns the group of subjects that run in one JVM. */
    Enum<?> jvm();
}
