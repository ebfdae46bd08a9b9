package io.reactivelock.pages;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Users search the troubleshooting page for the words of a message, so the page must quote them exactly. */
class TroubleshootingTest {
    private static final Pattern MESSAGE_CELL = Pattern.compile("(?m)^\\| (\"[^|]*)\\|");

    @Test
    void quotesOnlyMessagesOfTheSources() throws IOException {
        Messages messages = Messages.ofTheProduct();
        List<String> quotes = MESSAGE_CELL
                .matcher(Pages.read(Pages.ROOT.resolve("docs/troubleshooting.md")))
                .results()
                .map(MatchResult::group)
                .flatMap(Messages::quotes)
                .toList();

        assertThat(quotes).isNotEmpty();
        assertThat(quotes)
                .filteredOn(quote -> !messages.has(quote))
                .as("the quotes in docs/troubleshooting.md that no source has")
                .isEmpty();
    }

    @Test
    void findsAWrappedMessageButNoComment() {
        Messages messages = new Messages(List.of("""
                // the lock is busy
                fail("the lease of " + name + " has"
                        + " ended");
                """));

        assertThat(messages.has("the lease of … has ended")).isTrue();
        assertThat(messages.has("the lease of … has expired")).isFalse();
        assertThat(messages.has("the lock is busy")).isFalse();
    }
}
