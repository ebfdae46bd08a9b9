package io.reactivelock.demo;

import java.io.PrintStream;
import java.util.Locale;

/** The progress display: one updating line on a terminal, separate lines otherwise. Thread-safe. */
final class Progress {
    private static final String CLEAR_LINE = "\r\u001b[K";

    private final PrintStream out;
    private final boolean terminal;
    private DemoMode mode = DemoMode.NONE;
    private int pauses;
    private int sold;
    private String state = "";

    Progress(PrintStream out, boolean terminal) {
        this.out = out;
        this.terminal = terminal;
    }

    synchronized void begin(DemoMode next) {
        mode = next;
        pauses = 0;
        sold = 0;
        state = "selling";
        show();
    }

    synchronized void sold(int total) {
        sold = total;
        if (terminal) {
            show();
        }
    }

    synchronized void stopped(int process) {
        pauses++;
        state = "pause " + pauses + ": process " + process + " is paused in the middle of a sale";
        show();
    }

    /** Prints the outcome on a line that later updates do not overwrite. */
    synchronized void lateWrite(String outcome) {
        state = "pause " + pauses + ": the late write " + outcome;
        show();
        if (terminal) {
            out.println();
        }
        state = "selling";
    }

    synchronized void end(ModeResult result) {
        state = String.format(Locale.ROOT, "done in %.1f s", result.millis() / 1_000.0);
        show();
        clear();
    }

    /** Erases the progress line. */
    synchronized void clear() {
        if (terminal) {
            out.print(CLEAR_LINE);
            out.flush();
        }
    }

    private void show() {
        String line = String.format(Locale.ROOT, "%-12s  %4d sold  %s", mode.title(), sold, state);
        if (terminal) {
            out.print(CLEAR_LINE + line);
            out.flush();
        } else {
            out.println(line);
        }
    }
}
