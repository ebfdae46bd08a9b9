package io.reactivelock.consumers;

import static io.reactivelock.consumers.ApplicationStack.JDBC;
import static io.reactivelock.consumers.ApplicationStack.Variant.WITHOUT_STARTER;
import static io.reactivelock.consumers.ApplicationStack.Variant.WITH_LOCKED;
import static io.reactivelock.consumers.ApplicationStack.Variant.WITH_STARTER;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.consumers.ApplicationStack.Variant;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * With one user, an application behaves the same without the starter, with it, and with {@code @Locked}. Maven resolves
 * the class path of each variant, so the first one also lacks the starter's dependencies.
 *
 * <p>To add an application, put one file into a folder of {@code src/test/ordinary}, as {@code TransactionOrder} shows.
 * It needs a package of its own, and each {@code @Locked} on a line of its own. The logs are in the {@code output.txt}
 * of {@code projects/ordinary-*} in the build directory.
 */
@Tag("full")
class OrdinaryApplicationsTest {
    /** Limits the memory of the JVMs, and their connections to the shared database. */
    private static final int MAX_JVMS = 3;

    @TempDir
    static Path observations;

    @BeforeAll
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    static void runAllVariants() throws Exception {
        List<String> projects = new ArrayList<>();
        for (ApplicationStack stack : ApplicationStack.values()) {
            for (Variant variant : Variant.values()) {
                projects.add(stack.writeProject(variant));
            }
        }
        UserProjects.resolve("ordinary", projects);

        List<Future<?>> runs = new ArrayList<>();
        try (ExecutorService jvms = Executors.newFixedThreadPool(MAX_JVMS)) {
            for (ApplicationStack stack : ApplicationStack.values()) {
                stack.compile()
                        .forEach((variant, program) -> runs.add(jvms.submit(() -> {
                            stack.run(program, observations.resolve(stack.project(variant)));
                            return null;
                        })));
            }
        }
        for (Future<?> run : runs) {
            run.get();
        }
    }

    static List<Arguments> applications() throws IOException {
        List<Arguments> applications = new ArrayList<>();
        for (ApplicationStack stack : ApplicationStack.values()) {
            stack.applications().stream()
                    .filter(name -> !name.endsWith("Control"))
                    .forEach(name -> applications.add(Arguments.of(stack, name)));
        }
        return applications;
    }

    @ParameterizedTest(name = "{1}")
    @MethodSource("applications")
    void behavesTheSameInAllVariants(ApplicationStack stack, String application) throws IOException {
        assertThat(problems(stack, application)).as(application).isEmpty();
    }

    @Test
    void noticesADifferentResponseRowAndBean() throws IOException {
        assertThat(problems(JDBC, "DifferingControl"))
                .containsExactly(
                        "with the starter, bean setting: class java.lang.String instead of class java.lang.Integer",
                        "with the starter, response 01 to /sales: 200 19 instead of 200 9",
                        "with the starter, table main.public.item: [(19)] instead of [(9)]",
                        "with @Locked, bean setting: class java.lang.String instead of class java.lang.Integer",
                        "with @Locked, response 01 to /sales: 200 19 instead of 200 9",
                        "with @Locked, table main.public.item: [(19)] instead of [(9)]");
    }

    @Test
    void rejectsAnApplicationThatFailsAlikeInAllVariants() throws IOException {
        assertThat(problems(JDBC, "FailingControl"))
                .containsExactly(
                        "without the starter, response 01 to /sales: 500 broken instead of 200 9",
                        "without the starter, no stored row",
                        "with @Locked, no lock was taken");
    }

    private static List<String> problems(ApplicationStack stack, String application) throws IOException {
        Observations original = read(stack, application, WITHOUT_STARTER);
        Observations locked = read(stack, application, WITH_LOCKED);
        List<String> problems = new ArrayList<>();
        original.defects().forEach(defect -> problems.add("without the starter, " + defect));
        read(stack, application, WITH_STARTER)
                .differencesFrom(original)
                .forEach(difference -> problems.add("with the starter, " + difference));
        locked.differencesFrom(original).forEach(difference -> problems.add("with @Locked, " + difference));
        if (locked.grants() == 0) {
            problems.add("with @Locked, no lock was taken");
        }
        return problems;
    }

    private static Observations read(ApplicationStack stack, String application, Variant variant) throws IOException {
        return Observations.read(observations.resolve(stack.project(variant)).resolve(application + ".properties"));
    }
}
