package io.reactivelock.sql.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.ChangesJvm;
import io.reactivelock.LogCapture;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;

/** The answers of a server after which a KILL is sent. */
@ChangesJvm("replaces the loggers")
class MySqlKillTest {
    @RegisterExtension
    private final LogCapture log = new LogCapture();

    private final MySqlAddress address = new MySqlAddress(7, 1, "3306 db");

    @Test
    @DisplayName("G12: a committing session gets no KILL, which would abort MySQL on a full disk")
    void sparesACommit() {
        assertThat(killsAfter(Mono.just(List.of("6 null", "7 waiting for handler commit"))))
                .isEmpty();
    }

    @Test
    @DisplayName("G12: any other session gets its KILL")
    void killsAnyOtherSession() {
        assertThat(killsAfter(Mono.just(List.of("7 Waiting for commit lock", "77 waiting for handler commit"))))
                .containsExactly(address.kill("QUERY"));
    }

    @Test
    @DisplayName("G12: a server that refuses the question gets the KILL, and the log warns once")
    void warnsOfARefusedQuestion() {
        Mono<List<String>> refusal = Mono.error(new IllegalStateException("refused"));
        assertThat(killsAfter(refusal)).containsExactly(address.kill("QUERY"));
        assertThat(killsAfter(refusal)).containsExactly(address.kill("QUERY"));

        assertThat(log.getErrContent()).containsOnlyOnce("has refused SHOW PROCESSLIST");
    }

    private List<String> killsAfter(Mono<List<String>> answer) {
        List<String> kills = new ArrayList<>();
        address.killUnlessCommitting("QUERY", sql -> {
                    if (sql.startsWith("SHOW")) {
                        return answer;
                    }
                    kills.add(sql);
                    return Mono.just(List.of());
                })
                .block();
        return kills;
    }
}
