package io.reactivelock.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.command.store.Address;
import io.reactivelock.command.terminal.Terminal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("The command line")
class CommandLineTest {
    private static Call call(String line) {
        return Call.main(Map.of(), List.of(line.split(" ")));
    }

    private static RunOptions options(String line) {
        Arguments arguments = new Arguments(List.of(line.split(" ")), RunOptions.ALL, true);
        return RunOptions.parse(arguments, arguments.operands());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            run job true                                  | no store is given
            frobnicate                                    | the command must be one of run,
            --stor=x run job true                         | the option --stor is unknown
            run job                                       | usage: rlock run [options] NAME PROGRAM
            run job --                                    | a program must follow the lock name
            run job -n true                               | the options of rlock come before the name
            run -w                                        | -w needs a value: TIME
            run -w 5 job true                             | such as 500ms, 15s, 2m or 1h, but was '5'
            run -w 366d job true                          | from 1ms to 365d
            run -w 1s -w 2s job true                      | --wait may appear once
            run --no-wait=yes job true                    | --no-wait takes no value
            run -n --leader job true                      | exclude each other
            run -E 256 job true                           | from 0 to 255, but was '256'
            run --lease 1s job true                       | --lease must be at least 2s
            run --grace 8s job true                       | at most half of --lease (15s), but was 8s
            run --keep 1m --lease 20s job true            | --keep must be at most --lease (20s)
            run --permits 3 job true                      | must be N/LIMIT
            run --permits 3/2 job true                    | 3
            run --permits 1/2 --fence redis://h job true  | a fence would reject the other holders
            init --store redis://                         | --store must be a URL with a host
            init --store @/no/such/file                   | names a file that cannot be read
            init --store ftp://h                          | but was ftp://
            init --store postgresql://h/shop              | must name its user
            init --store mariadb://h/shop                 | as in mariadb://USER@HOST/DATABASE
            init --store mysql://me@h/                    | must name its database
            init --store zookeeper://h --prefix p         | only Redis and etcd have a key prefix
            """)
    @DisplayName("ends with 64 and the rule for a wrong call")
    void refusesAWrongCallWithItsRule(String line, String rule) {
        Call call = call(line);

        assertThat(call.code()).isEqualTo(64);
        assertThat(call.err()).startsWith("rlock: ").contains(rule).hasLineCount(1);
        assertThat(call.out()).isEmpty();
    }

    @Test
    @DisplayName("refuses a name that the JVM could not decode")
    void refusesANameThatTheJvmCouldNotDecode() {
        Call call = call("run M" + (char) 0xfffd + "ller true");

        assertThat(call.code()).isEqualTo(64);
        assertThat(call.err()).contains("not UTF-8");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "init --store redis://:hunter2/x@h",
                "init --store redis://:x@hunter2@h",
                "init --store redis://:hunter2%@h",
                "init --store ftp://u:hunter2@h",
                "init --store zookeeper://u:hunter2@h",
                "init --prefix p --store postgresql://u@h/shop?password=hunter2",
                "init --stor=redis://:hunter2@h",
                "redis://:hunter2@h init"
            })
    @DisplayName("prints no password of a URL that it refuses")
    void hidesThePasswordOfARefusedUrl(String line) {
        Call call = call(line);

        assertThat(call.code()).isEqualTo(64);
        assertThat(call.err()).isNotEmpty().doesNotContain("hunter2");
    }

    @Test
    @DisplayName("reads a URL from a file, and removes its passwords from a driver's message")
    void readsUrlFromFile(@TempDir Path folder) throws IOException {
        Path file = Files.writeString(
                folder.resolve("url"), "postgresql://me:a%40b+c@h:1,[::1]:2/shop?sslCert=c&sslPassword=key\n");

        Address address = Address.parse("@" + file, "--store");

        assertThat(address).hasToString("postgresql://h:1,[::1]:2/shop");
        assertThat(address.hideSecrets("me a%40b+c a@b+c key")).isEqualTo("me *** *** ***");
    }

    @ParameterizedTest
    @ValueSource(strings = {"-w 2m", "-w2m", "--wait 120s", "--wait=120000ms", "-w 2m --"})
    @DisplayName("takes each form of an option, and none after the lock name")
    void parsesOptionsOnlyBeforeTheLockName(String wait) {
        RunOptions options = options(wait + " job -- ls -n --wait -- x");

        assertThat(options.request().waitTime()).isEqualTo(Duration.ofMinutes(2));
        assertThat(options.tryOnce()).isFalse();
        assertThat(options.program().words()).containsExactly("ls", "-n", "--wait", "--", "x");
    }

    @Test
    @DisplayName("fits the default lease to --keep, and the default grace to --lease")
    void derivesTheDefaultLeaseAndGrace() {
        assertThat(options("--keep 1m job true").request().leaseTime()).isEqualTo(Duration.ofMinutes(1));
        assertThat(options("--keep 1s job true").request().leaseTime()).isEqualTo(Duration.ofSeconds(15));
        assertThat(options("--lease 6s job true").grace()).isEqualTo(Duration.ofSeconds(2));
    }

    @ParameterizedTest
    @CsvSource({"--keep 5m, 5000", "--lease 1h, 5000", "--lease 1d, 86400"})
    @DisplayName("renews a long lease every 5 s, or as often as the client allows")
    void capsTheRenewalIntervalOfALongLease(String lease, long millis) {
        assertThat(options(lease + " job true").request().renewalInterval()).contains(Duration.ofMillis(millis));
    }

    @Test
    @DisplayName("has each option of run in its help and in the manual")
    void documentsEveryOptionOfRun() throws IOException {
        Call call = call("run --help");
        List<String> names = RunOptions.ALL.stream().map(Option::name).toList();

        assertThat(call.code()).isZero();
        assertThat(call.out()).contains(names).contains("--store");
        assertThat(Files.readString(Path.of("../../docs/rlock.md"))).contains(names);
    }

    @Test
    void hasTheCommandsOfItsExamples() {
        Call call = call("--help");
        assertThat(call.code()).isZero();
        String help = call.out();

        assertThat(help.substring(help.indexOf("Examples:")).lines().filter(line -> line.startsWith("  rlock ")))
                .isNotEmpty()
                .allSatisfy(line -> assertThat(
                                call(line.strip().split(" ", -1)[1] + " --help").code())
                        .isZero());
    }

    @Test
    @DisplayName("shows control characters and marks of direction as code points")
    void showsInvisibleCharactersAsCodePoints() {
        assertThat(Terminal.safe("ä b" + (char) 0x1b + "[2J\n" + (char) 0x202e + (char) 0xa0))
                .isEqualTo("ä b/u{001b}[2J/u{000a}/u{202e}/u{00a0}".replace('/', '\\'));
    }
}
