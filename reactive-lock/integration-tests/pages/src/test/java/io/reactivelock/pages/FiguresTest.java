package io.reactivelock.pages;

import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Keeps the README's figures equal to the tables that they come from. */
class FiguresTest {
    /** A figure starts a cell, or follows a slash. The spread after a median is thus left out. */
    private static final Pattern FIGURE = Pattern.compile("[|/] (\\d+(?:\\.\\d+)?)");

    private static final Pattern QUOTED = Pattern.compile("\\d+[.,]\\d+(?: to \\d+\\.\\d+)?");

    @Test
    void quotesThePublishedFigures() {
        String section =
                find("README.md", "## Performance and reliability(.*?)\n## ").replaceAll("\\s+", " ");

        assertThat(QUOTED.matcher(section).results().map(MatchResult::group))
                .containsExactly(
                        range("sale", ".*`lockAndWrite`"),
                        range("sale-mysql", ".*`lockAndWrite`"),
                        range("rivals", "PostgreSQL, the starter's default"),
                        range("rivals", "MariaDB, the starter's default"),
                        find("docs/reliability.md", "stale writes accepted \\| \\*\\*0\\*\\* of ([\\d,]+)"));
    }

    private static String range(String table, String rows) {
        List<BigDecimal> figures = figures(table, rows);
        return Collections.min(figures) + " to " + Collections.max(figures);
    }

    /** Returns the figures of the rows whose first cell matches. An empty first cell continues the row above. */
    private static List<BigDecimal> figures(String table, String rows) {
        // Only the first table after the marker has rates. The CPU times below it have the same labels.
        String text = find("benchmarks/speed/README.md", "<!-- published: " + table + " -->.*?(\\|.*?)\n\n");
        List<BigDecimal> figures = new ArrayList<>();
        boolean selected = false;
        for (String row : text.lines().filter(line -> line.startsWith("| ")).toList()) {
            int endOfLabel = row.indexOf('|', 1);
            String label = row.substring(1, endOfLabel).strip();
            if (!label.isEmpty()) {
                selected = label.matches(rows);
            }
            if (selected) {
                FIGURE.matcher(row.substring(endOfLabel))
                        .results()
                        .forEach(figure -> figures.add(new BigDecimal(figure.group(1))));
            }
        }
        assertThat(figures).as("the rows %s of the table %s", rows, table).isNotEmpty();
        return figures;
    }

    private static String find(String page, String regex) {
        Matcher matcher = Pattern.compile(regex, Pattern.DOTALL).matcher(Pages.read(Pages.ROOT.resolve(page)));
        assertThat(matcher.find()).as("%s has %s", page, regex).isTrue();
        return matcher.group(1);
    }
}
