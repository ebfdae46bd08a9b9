package io.reactivelock.spring.payments;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.spring.payments.Outcome.Order;
import io.reactivelock.spring.payments.PaymentClient.Content;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@DisplayName("./demo payments")
@Tag("full")
class PaymentDemoTest {
    private static final Content FIRST = created(1, "application/json");
    private static final Order ONCE = new Order(List.of(FIRST, FIRST), List.of(1L));
    private static final Order TWICE = new Order(List.of(FIRST, FIRST), List.of(1L, 2L));

    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private final PrintStream out = new PrintStream(output, true, StandardCharsets.UTF_8);

    @Test
    @Tag("nightly")
    @Timeout(value = 15, unit = TimeUnit.MINUTES) // three JVMs, on a busy machine
    @DisplayName("charges each of 20 orders once for 200 requests, though one of two instances is killed")
    void chargesEachOrderOnce() {
        int exitCode = PaymentDemo.run(out);

        String text = output.toString(StandardCharsets.UTF_8);
        assertThat(text)
                .contains("kill -9")
                .containsPattern("requests +200 +200\\R")
                .containsPattern("connection failure +[1-9]\\d* +[1-9]\\d*\\R")
                .containsPattern("after 409 +0 +[1-9]\\d*\\R")
                .containsPattern("charges in the database +2\\d\\d +20\\R")
                .containsPattern("twice or more +20 +0\\R")
                .containsPattern("equal responses +0 +20\\R");
        assertThat(exitCode).as(text).isZero();
    }

    @Test
    @DisplayName("fails unless each order has one charge, which equal responses confirm")
    void failsForEachWrongOrder() {
        Content refusal = new Content(500, FIRST.headers(), FIRST.body());

        assertThat(exitCode(TWICE, ONCE)).isZero();
        assertThat(List.of(
                        TWICE,
                        new Order(List.of(FIRST, FIRST), List.of()),
                        new Order(List.of(FIRST, FIRST), List.of(2L)),
                        new Order(List.of(FIRST, created(2, "application/json")), List.of(1L)),
                        new Order(List.of(FIRST, created(1, "text/plain")), List.of(1L)),
                        new Order(List.of(refusal, refusal), List.of(1L))))
                .allSatisfy(wrong -> assertThat(exitCode(TWICE, wrong)).isOne());
    }

    @Test
    @DisplayName("fails if the control charges no order twice")
    void failsWithoutDuplicatesInTheControl() {
        assertThat(exitCode(ONCE, ONCE)).isOne();
        assertThat(output.toString(StandardCharsets.UTF_8)).contains("proves nothing");
    }

    private int exitCode(Order control, Order filtered) {
        return PaymentDemo.report(
                out, new Outcome(List.of(control), 0, 0, 0, 0), new Outcome(List.of(ONCE, filtered), 0, 0, 0, 0));
    }

    private static Content created(long id, String type) {
        return new Content(
                201,
                Map.of("location", List.of("/charges/" + id), "content-type", List.of(type)),
                "{\"id\":" + id + ",\"cents\":1999}");
    }
}
