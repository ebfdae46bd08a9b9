package io.reactivelock.command.process;

import com.sun.jna.Function;
import com.sun.jna.Memory;
import com.sun.jna.Native;
import com.sun.jna.NativeLibrary;
import com.sun.jna.Platform;
import com.sun.jna.Pointer;
import com.sun.jna.StringArray;
import com.sun.jna.ptr.IntByReference;
import io.reactivelock.command.terminal.ExitCode;
import java.io.File;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Starts a process through the C library, because {@link ProcessBuilder} closes all descriptors above 2. */
final class NativeSpawn {
    /** Larger than {@code posix_spawn_file_actions_t} in any C library. */
    private static final int ACTIONS_BYTES = 1024;

    private static final int EINTR = 4;

    private NativeSpawn() {}

    /**
     * Starts a command with this JVM's variables, its standard streams and the given descriptors. Throws {@link
     * LinkageError}, and starts nothing, if the native library cannot be loaded.
     */
    static ChildProcess start(List<String> command, Set<Integer> descriptors) throws IOException {
        NativeLibrary c = NativeLibrary.getInstance(Platform.C_LIBRARY_NAME);
        Function waitpid = c.getFunction("waitpid");
        Pointer variables =
                NativeLibrary.getProcess().getGlobalVariableAddress("environ").getPointer(0);
        IntByReference pid = new IntByReference();
        try (Memory actions = new Memory(ACTIONS_BYTES);
                StringArray words = new StringArray(command.toArray(String[]::new), "UTF-8")) {
            call(c, "posix_spawn_file_actions_init", actions);
            try {
                // The watchdog notices the death of this JVM only if no other process has its pipe.
                for (String open : Objects.requireNonNull(new File("/dev/fd").list())) {
                    int descriptor = Integer.parseInt(open);
                    if (descriptor > 2 && !descriptors.contains(descriptor)) {
                        call(c, "posix_spawn_file_actions_addclose", actions, descriptor);
                    }
                }
                call(c, "posix_spawn", pid, words.getPointer(0), actions, Pointer.NULL, words, variables);
            } finally {
                call(c, "posix_spawn_file_actions_destroy", actions);
            }
        }
        ProcessHandle handle = ProcessHandle.of(pid.getValue()).orElseThrow();
        try {
            Executor reaper = Thread.ofPlatform().name("rlock-reaper").daemon()::start;
            return new ChildProcess(
                    handle, CompletableFuture.supplyAsync(() -> await(waitpid, pid.getValue()), reaper));
        } catch (OutOfMemoryError noThread) {
            handle.destroyForcibly();
            throw noThread;
        }
    }

    private static void call(NativeLibrary c, String function, Object... arguments) throws IOException {
        int error = c.getFunction(function).invokeInt(arguments);
        if (error != 0) {
            throw new IOException(function + " failed with error " + error);
        }
    }

    private static int await(Function waitpid, int pid) {
        IntByReference status = new IntByReference();
        while (waitpid.invokeInt(new Object[] {pid, status, 0}) < 0) {
            if (Native.getLastError() != EINTR) {
                throw new IllegalStateException("waitpid failed with error " + Native.getLastError());
            }
        }
        int signal = status.getValue() & 0x7f;
        return signal == 0 ? (status.getValue() >> 8) & 0xff : ExitCode.SIGNAL + signal;
    }
}
