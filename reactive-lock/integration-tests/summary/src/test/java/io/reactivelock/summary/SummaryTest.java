package io.reactivelock.summary;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SummaryTest {
    private static final Instant START = Instant.parse("2000-01-01T00:00:00Z");
    private static final String NO_ETCD = "<skipped message='etcd is not on the PATH'/>";
    private static final String WRONG = "<failure>AssertionError: two holders\n\tat Lock.java:7</failure>";

    @TempDir
    private Path root;

    @Test
    void endsWithTheFailuresAndTheCounts() throws IOException {
        write("core", "a.LockTest", test("a.LockTest", ""), test("a.LockTest", WRONG), test("a.LockTest", NO_ETCD));

        assertThat(summary().isGreen()).isFalse();
        assertThat(summary().report(false, List.of()))
                .contains("    1 skipped: etcd is not on the PATH")
                .endsWith(
                        "FAILED LockTest.works",
                        "  AssertionError: two holders",
                        "  \tat Lock.java:7",
                        "  see core/target/surefire-reports/TEST-a.LockTest.xml",
                        "",
                        "1 passed, 1 failed, 1 skipped");
    }

    @Test
    void groupsAbortedTestsByTheirReason() throws IOException {
        String aborted = "<skipped>org.opentest4j.TestAbortedException: no TLS\n\tat %s</skipped>";
        write(
                "core",
                "a.TlsTest",
                test("a.TlsTest", aborted.formatted("A")),
                test("a.TlsTest", aborted.formatted("B")));

        assertThat(summary().report(false, List.of())).contains("    2 skipped: no TLS");
    }

    @Test
    void namesAReasonOfSeveralLines() throws IOException {
        String aborted = "<skipped>org.opentest4j.TestAbortedException: \nno nft\nin the PATH\n\tat A</skipped>";
        write("core", "a.NetworkTest", test("a.NetworkTest", aborted));

        assertThat(summary().report(false, List.of())).contains("    1 skipped: no nft");
    }

    @Test
    void countsAProblemAsAFailure() throws IOException {
        write("core", "a.LockTest", test("a.LockTest", ""));

        assertThat(summary().isGreen()).isTrue();
        assertThat(summary().report(false, List.of("to fetch etcd")))
                .endsWith("FAILED to fetch etcd", "1 passed, 1 failed, 0 skipped");
    }

    @Test
    void ignoresEarlierBuildsAndTheProjectsOfTests() throws IOException {
        Files.setLastModifiedTime(
                write("core", "a.OldTest", test("a.OldTest", "")), FileTime.from(START.minusSeconds(1)));
        write("consumers/target/project", "a.UserTest", test("a.UserTest", ""));

        assertThat(summary().report(false, List.of())).endsWith("0 passed, 0 failed, 0 skipped");
        assertThat(summary().isGreen()).isFalse();
    }

    @Test
    void namesTheClassesThatLackedAServer() throws IOException {
        write("core", "a.LockTest", test("a.LockTest", ""));
        write("core", "a.StoresTest", test("a.StoresTest$OnPostgres", ""), test("a.StoresTest$OnEtcd", NO_ETCD));
        Path mongo = write("mongodb", "a.MongoTest", test("a.MongoTest", ""));
        Files.writeString(mongo.resolveSibling("a.MongoTest-output.txt"), "Tests use an emulator of MongoDB, there\n");

        assertThat(summary().missed())
                .containsExactly(
                        "a.StoresTest$OnEtcd: etcd is not on the PATH", "a.MongoTest: ran on an emulator of MongoDB");
        assertThat(summary().report(false, List.of())).contains("      mongodb ran on an emulator of MongoDB");
    }

    @Test
    void addsTheTestsOfBothSteps() throws IOException {
        Path first = write("core", "a.LockTest", test("a.LockTest", ""));
        Path full = Files.createDirectories(root.resolve("core/target/full/surefire-reports"));
        Files.copy(first, full.resolve(first.getFileName()));

        assertThat(summary().report(false, List.of())).endsWith("2 passed, 0 failed, 0 skipped");
    }

    @Test
    void saysWhatOnlyTheDefaultBuildLeftOut() throws IOException {
        write("core", "a.LockTest", test("a.LockTest", ""));

        assertThat(summary().report(true, List.of())).anyMatch(line -> line.matches("Left out: .+ -Dfull adds them."));
        assertThat(summary().report(false, List.of())).noneMatch(line -> line.contains("-Dfull"));
    }

    @Test
    void countsHalfAReportAsAFailure() throws IOException {
        write("core", "a.LockTest", test("a.LockTest", ""));
        Files.writeString(write("core", "a.CutTest"), "<testsuite name='a.CutTest'><testca");

        assertThat(summary().report(false, List.of()))
                .contains("FAILED CutTest.*")
                .endsWith("1 passed, 1 failed, 0 skipped");
    }

    @Test
    void listsTheSlowestClassFirst() {
        Summary summary = new Summary(List.of(
                new Report("core/target/x", "a.QuickTest", 1.2, false, List.of()),
                new Report("core/target/y", "a.SlowTest", 61, false, List.of())));

        assertThat(summary.report(false, List.of()))
                .containsSequence("Slowest classes:", "    61 s  core  SlowTest", "     1 s  core  QuickTest");
    }

    private Summary summary() throws IOException {
        return new Summary(Report.below(root, START));
    }

    private Path write(String module, String name, String... tests) throws IOException {
        Path folder = Files.createDirectories(root.resolve(module).resolve("target/surefire-reports"));
        return Files.writeString(
                folder.resolve("TEST-" + name + ".xml"),
                "<testsuite name='%s' time='1.5'>%s</testsuite>".formatted(name, String.join("", tests)));
    }

    private static String test(String type, String outcome) {
        return "<testcase name='works' classname='%s'>%s</testcase>".formatted(type, outcome);
    }
}
