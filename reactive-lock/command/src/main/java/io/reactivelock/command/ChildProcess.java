package io.reactivelock.command;

import java.util.concurrent.CompletableFuture;

/**
 * The process of a program.
 *
 * @param exit its exit code, or 128 plus the number of the signal that killed it
 */
record ChildProcess(ProcessHandle handle, CompletableFuture<Integer> exit) {
    boolean isAlive() {
        return !exit.isDone();
    }
}
