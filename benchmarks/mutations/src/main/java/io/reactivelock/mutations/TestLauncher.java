package io.reactivelock.mutations;

import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeoutException;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** Runs test methods in a separate JVM, which has the bug on its class path. */
final class TestLauncher {
    static final int GREEN = 0;
    static final int RED = 10;
    static final int NOTHING_RUN = 11;

    private TestLauncher() {}

    /** Each argument has the form {@code package.Class#method}. */
    public static void main(String[] args) {
        List<String> methods = List.of(args);
        LauncherDiscoveryRequest request = LauncherDiscoveryRequestBuilder.request()
                .selectors(methods.stream()
                        .map(method -> selectClass(method.substring(0, method.indexOf('#'))))
                        .toList())
                .filters((PostDiscoveryFilter) test -> FilterResult.includedIf(isOneOf(methods, test)))
                .configurationParameter("junit.jupiter.execution.timeout.default", "30 s")
                .build();
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        LauncherFactory.create().execute(request, listener);
        TestExecutionSummary summary = listener.getSummary();
        PrintStream out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
        summary.getFailures()
                .forEach(failure -> out.println("FAILED "
                        + failure.getTestIdentifier().getLegacyReportingName() + ": "
                        + failure.getException().toString().replace('\n', ' ')));
        // A thread that a bug left behind must not keep this JVM alive.
        System.exit(code(summary));
    }

    private static int code(TestExecutionSummary summary) {
        if (summary.getTestsStartedCount() == 0
                && summary.getFailures().stream()
                        .allMatch(failure -> failure.getException() instanceof TimeoutException)) {
            return NOTHING_RUN; // a server that starts too slowly says nothing about the bug
        }
        if (summary.getTotalFailureCount() > 0) {
            return RED;
        }
        return summary.getTestsSucceededCount() > 0 ? GREEN : NOTHING_RUN;
    }

    /** A class stands for its nested classes too, including those that it inherits from a contract. */
    private static boolean isInside(TestDescriptor test, String className) {
        return test.getAncestors().stream()
                .anyMatch(ancestor -> ancestor.getSource().orElse(null) instanceof ClassSource source
                        && source.getClassName().equals(className));
    }

    private static boolean isOneOf(List<String> methods, TestDescriptor test) {
        if (!(test.getSource().orElse(null) instanceof MethodSource source)) {
            return true;
        }
        return methods.stream()
                .map(method -> method.split("#", 2))
                .anyMatch(parts ->
                        isInside(test, parts[0]) && source.getMethodName().equals(parts[1]));
    }
}
