package io.reactivelock.summary;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;

/**
 * Reads the reports below a folder that were written since an instant.
 *
 * <pre>
 * report  ROOT SINCE [PROBLEM...]   prints the summary; exits with 1 after a failure, a problem, or no test at all
 * default ROOT SINCE [PROBLEM...]   does the same for the default build, and says what it left out
 * missed  ROOT SINCE                prints the classes that lacked a server; exits with 1 if there are any
 * </pre>
 */
public final class Main {
    private Main() {}

    public static void main(String[] args) throws IOException {
        if (args.length < 3) {
            throw new IllegalArgumentException("The arguments must be a command, a folder and an instant.");
        }
        Summary summary = new Summary(Report.below(Path.of(args[1]), Instant.parse(args[2])));
        List<String> problems = List.of(args).subList(3, args.length);
        switch (args[0]) {
            case "report", "default" -> {
                summary.report(args[0].equals("default"), problems).forEach(System.out::println);
                System.exit(summary.isGreen() && problems.isEmpty() ? 0 : 1);
            }
            case "missed" -> {
                summary.missed().forEach(System.out::println);
                System.exit(summary.missed().isEmpty() ? 0 : 1);
            }
            default ->
                throw new IllegalArgumentException("The command must be report, default or missed, but was " + args[0]);
        }
    }
}
