package io.reactivelock.command.process;

import io.reactivelock.command.terminal.ExitCode;
import io.reactivelock.command.terminal.Terminal;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.function.IntConsumer;

/**
 * Handles signals through {@code sun.misc.Signal}. The JDK keeps that class for this purpose, but javac has a warning
 * for it that nothing suppresses, so the calls use reflection.
 */
public final class Signals {
    private static final int INT = 2;

    private static volatile boolean interrupted;

    private Signals() {}

    /** Lets INT kill this JVM, which would otherwise exit with 130. Only then does a calling script stop. */
    public static void dieOfInterrupts() {
        replace("INT", (handlerType, number) -> handlerType.getField("SIG_DFL").get(null));
    }

    /** Ends this JVM as INT has ended its program or its wait. Returns if that is not the cause of the exit code. */
    public static void repeatInterrupt(int exitCode, Terminal terminal) {
        if (interrupted && exitCode == ExitCode.SIGNAL + INT) {
            try {
                new ProcessBuilder(Posix.SHELL, "-c", "kill -s INT $PPID")
                        .start()
                        .onExit()
                        .join();
            } catch (IOException e) {
                terminal.say("a calling script may go on, because INT cannot be repeated: " + e.getMessage());
            }
        }
    }

    /**
     * Calls the handler with the signal's number, on a thread of the JVM. A TERM, INT or HUP that was ignored when the
     * JVM started, as under {@code nohup}, stays ignored.
     *
     * @param name such as {@code TERM}
     * @return restores the previous handler
     */
    public static Runnable handle(String name, IntConsumer handler) {
        return replace(
                name,
                (handlerType, number) -> Proxy.newProxyInstance(
                        Signals.class.getClassLoader(), new Class<?>[] {handlerType}, (self, method, arguments) -> {
                            if (method.getDeclaringClass() == Object.class) {
                                return method.invoke(handler, arguments);
                            }
                            if (number == INT) {
                                interrupted = true;
                            }
                            handler.accept(number);
                            return null;
                        }));
    }

    @FunctionalInterface
    private interface HandlerFactory {
        Object create(Class<?> handlerType, int number) throws ReflectiveOperationException;
    }

    /** Installs a handler, and returns the action that restores the previous one. */
    private static Runnable replace(String name, HandlerFactory handler) {
        try {
            Class<?> signalType = Class.forName("sun.misc.Signal");
            Class<?> handlerType = Class.forName("sun.misc.SignalHandler");
            Object signal = signalType.getConstructor(String.class).newInstance(name);
            int number = (int) signalType.getMethod("getNumber").invoke(signal);
            Method install = signalType.getMethod("handle", signalType, handlerType);
            Object previous = install(install, signal, handler.create(handlerType, number));
            return () -> install(install, signal, previous);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this Java lacks the module jdk.unsupported, which handles signals", e);
        }
    }

    private static Object install(Method install, Object signal, Object handler) {
        try {
            return install.invoke(null, signal, handler);
        } catch (IllegalAccessException | InvocationTargetException e) {
            throw new IllegalStateException("the JVM cannot handle " + signal + "; start it without -Xrs", e);
        }
    }
}
