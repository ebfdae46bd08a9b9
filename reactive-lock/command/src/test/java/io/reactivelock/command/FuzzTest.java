package io.reactivelock.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.reactivelock.command.store.Address;
import io.reactivelock.command.store.RedisDriver;
import io.reactivelock.command.store.SqlDriver;
import io.reactivelock.command.store.StoreKind;
import io.reactivelock.command.terminal.CommandFailure;
import io.reactivelock.command.terminal.TimeText;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Only parsers run here, so no generated host is resolved. */
@DisplayName("Generated addresses and arguments")
class FuzzTest {
    private static final int ROUNDS = 5_000;
    private static final List<String> URLS = List.of(
            "rediss://user:hunter2@localhost:6379/2?timeout=5s&verifyPeer=CA",
            "redis-sentinel://hunter2@localhost:1,[::1]:2#master",
            "jdbc:postgresql://localhost,localhost:2/shop?user=u&password=hunter2&options=-c%20a=b&connect_timeout=3",
            "mysql://u:hunter2@localhost/shop?ssl-mode=REQUIRED&connectTimeout=PT1S",
            "https://u:hunter2@localhost:1,https://localhost:2",
            "mongodb+srv://u:hunter2@localhost/shop?tls=true&w=majority");
    private static final List<String> PIECES = List.of(
            ": / @ ? # & = , ; % %2 %00 %ff %41 [ ] + - _ . 0 99999 ü \n \0 \ud800 ssl=true ://".split(" ", -1));
    private static final List<String> WORDS = List.of(("-n -w -E -- - --wait --wait= --lease --grace --keep --max"
                    + " --permits --leader --end-leftovers -w1s -E0 -nE --lease=2s 1ms 2s 365d 999999999d 0s -1 0 255"
                    + " 9999999999 1/2 0/0 3/2 1/999999999 job true ü \0 \ud800 ")
            .split(" ", -1));

    private final Random random = new Random(20_261_227);

    private <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private String text() {
        return random.ints(1 + random.nextInt(12), 1, random.nextBoolean() ? 128 : 0xd000)
                .mapToObj(Character::toString)
                .collect(Collectors.joining());
    }

    /** Demands a value or a usage error from each input, and some of both. */
    private static <T> void valueOrRule(Supplier<T> inputs, Consumer<T> parser) {
        int refused = 0;
        for (int round = 0; round < ROUNDS; round++) {
            T input = inputs.get();
            try {
                parser.accept(input);
            } catch (CommandFailure | IllegalArgumentException e) {
                assertThat(e).as("%s", input).isNotInstanceOf(NumberFormatException.class);
                assertThat(e.getMessage()).as("%s", input).isNotBlank().hasSizeLessThan(1000);
                refused++;
            } catch (RuntimeException e) {
                throw new AssertionError(String.valueOf(input), e);
            }
        }
        assertThat(refused).isBetween(ROUNDS / 50, ROUNDS - ROUNDS / 50);
    }

    private String damagedUrl() {
        StringBuilder url = new StringBuilder(any(URLS));
        for (int edits = 1 + random.nextInt(3); edits > 0; edits--) {
            int at = random.nextInt(url.length());
            url.replace(at, at + random.nextInt(3), random.nextBoolean() ? any(PIECES) : "");
        }
        return url.toString();
    }

    @Test
    @DisplayName("a damaged address gives a driver's settings or a rule")
    void parsesOrRefusesADamagedAddress() {
        // An address that starts with @ would read a file.
        valueOrRule(() -> damagedUrl().replaceFirst("^@+", ""), url -> {
            Address address = Address.parse(url, "--store");
            assertThat(Address.parse(address.scheme() + "://" + address.hostList(), "--store")
                            .hosts())
                    .isEqualTo(address.hosts());
            if (address.kind().isSql()) {
                SqlDriver.options(address);
            } else if (address.kind() == StoreKind.REDIS || address.kind() == StoreKind.SENTINEL) {
                RedisDriver.uri(address);
            }
        });
    }

    @Test
    @DisplayName("a written address reads back equal, and hides its password")
    void readsAWrittenAddressBackEqual() {
        for (int round = 0; round < ROUNDS; round++) {
            List<String> values = Stream.generate(this::text).limit(4).toList();
            List<String> written = values.stream()
                    .map(value ->
                            URLEncoder.encode(value, UTF_8).replace("+", "%20").replace("%2B", "+"))
                    .toList();

            Address address = Address.parse(
                    "postgresql://" + written.get(0) + ":" + written.get(1) + "@localhost/" + written.get(2)
                            + "?application_name=" + written.get(3),
                    "--store");

            assertThat(values)
                    .containsExactly(
                            address.user(),
                            address.password(),
                            address.database(),
                            address.parameters().get("applicationName"));
            assertThat(address.hideSecrets(written.get(1))).matches("\\*+");
        }
    }

    @Test
    @DisplayName("a long run of any piece overflows no stack, and a longer one is refused")
    void parsesLongAddressesWithoutAStackOverflow() {
        for (String piece : Stream.concat(PIECES.stream(), Stream.of(",h", "&a=b", "%20-c%20a=b"))
                .toList()) {
            for (String start : List.of("redis://h", "postgres://u@h/d?options=-ca=b", "x")) {
                String url = start + piece.repeat((Address.MAX_LENGTH - 40) / piece.length());
                assertThat(catchThrowable(() -> SqlDriver.options(Address.parse(url, "--store"))))
                        .matches(
                                e -> e == null || e instanceof CommandFailure || e instanceof IllegalArgumentException);
                assertThatThrownBy(() -> Address.parse(url + url, "--store")).hasMessageContaining("at most 8192");
            }
        }
        assertThat(Address.parse("etcd://h" + ",h".repeat(4000), "--store").hosts())
                .hasSize(4001);
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows has no /dev/zero")
    @DisplayName("an endless file is refused")
    void refusesAnEndlessFile() {
        assertThatThrownBy(() -> Address.parse("@/dev/zero", "--store")).hasMessageContaining("at most 8192");
    }

    @Test
    @DisplayName("any words give the options of a run or a rule")
    void parsesOrRefusesAnyArguments() {
        valueOrRule(
                () -> Stream.concat(
                                Stream.generate(() -> any(WORDS)).limit(random.nextInt(6)), Stream.of("job", "true"))
                        .toList(),
                words -> {
                    Arguments arguments = new Arguments(words, RunOptions.ALL, true);
                    RunOptions.parse(arguments, arguments.operands(2, Integer.MAX_VALUE, RunCommand.COMMAND));
                });
    }

    @Test
    @DisplayName("written arguments read back equal, in each form of an option")
    void readsWrittenArgumentsBackEqual() {
        for (int round = 0; round < ROUNDS; round++) {
            Duration wait = Duration.ofMillis(1 + random.nextInt(999_999_999));
            String time = TimeText.of(wait);
            List<String> program = Stream.concat(
                            Stream.of("true"),
                            Stream.generate(() -> random.nextBoolean() ? text() : any(WORDS))
                                    .limit(random.nextInt(5)))
                    .toList();
            List<String> words = new ArrayList<>(any(List.of(
                    List.of("-w", time), List.of("-w" + time), List.of("--wait", time), List.of("--wait=" + time))));
            words.add("job");
            words.addAll(program);

            Arguments arguments = new Arguments(words, RunOptions.ALL, true);
            RunOptions options = RunOptions.parse(arguments, arguments.operands());

            assertThat(options.request().waitTime()).isEqualTo(wait);
            assertThat(options.program().words()).isEqualTo(program);
        }
    }
}
