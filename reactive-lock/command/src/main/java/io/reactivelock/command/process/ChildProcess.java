package io.reactivelock.command.process;

import java.util.concurrent.CompletableFuture;

/**
 * The process of a program.
 *
 * @param exit its exit code, or 128 plus the number of the signal that killed it
 */
public record ChildProcess(ProcessHandle handle, CompletableFuture<Integer> exit) {
    public boolean isAlive() {
        return !exit.isDone();
    }
}
