package io.reactivelock.inbox;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.releases.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Compares the page with the classes and brokers of the nightly tests. */
class InboxPageTest {
    private static final Path ROOT = Release.checkout();

    @Test
    void pageShowsTheTestedClassesAndNoOtherJava() throws IOException {
        assertThat(find("(?s)```java\n(.*?)```", read("docs/inbox.md")))
                .containsExactly(code("Inbox"), code("Deposits"), code("KafkaInbox"), code("RabbitInbox"));
    }

    @Test
    void pageNamesTheTestedVersions() throws IOException {
        String script = "version=\\$\\{1:-(.+)}";

        assertThat(read("docs/inbox.md"))
                .contains(
                        "Kafka " + find(script, read(".ci/kafka")).get(0),
                        "RabbitMQ " + find(script, read(".ci/rabbitmq")).get(0),
                        "kafka-clients` " + version("kafka-clients"),
                        "amqp-client` " + version("amqp-client"));
    }

    private static String version(String artifact) throws IOException {
        return find("<" + artifact + "\\.version>(.+)</", read("pom.xml")).get(0);
    }

    /** Returns a class without its package and imports. */
    private static String code(String name) throws IOException {
        String file =
                read("reactive-lock/integration-tests/pages/src/test/java/io/reactivelock/inbox/" + name + ".java");
        return file.substring(file.indexOf("final class " + name));
    }

    private static List<String> find(String regex, String text) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .toList();
    }

    private static String read(String file) throws IOException {
        return Files.readString(ROOT.resolve(file));
    }
}
