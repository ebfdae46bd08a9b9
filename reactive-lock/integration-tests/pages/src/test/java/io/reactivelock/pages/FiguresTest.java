package io.reactivelock.pages;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Keeps the README's figures equal to the tables that they come from. */
class FiguresTest {
    private static final String RESULTS = "benchmarks/speed/README.md";
    private static final String SALE = "A guarded sale";
    private static final Pattern QUOTED = Pattern.compile("\\d+[.,]\\d+|\\d+(?= stale| updates)|(?<=\\| )\\d+(?= \\|)");

    @Test
    void quotesThePublishedFigures() {
        String section =
                find("README.md", "## Performance and reliability(.*?)\n## ").replaceAll("\\s+", " ");

        Stream<String> published = Stream.of(
                        ratios(SALE, "Reactor, the lock without a guard"),
                        ratios(SALE, "Reactor, Redisson's fenced lock and an upsert"),
                        ratios(SALE, "Reactor on R2DBC, `lockAndWrite`"),
                        ratios(SALE, "Mutiny, `lockAndWrite`"),
                        ratios(SALE, "`@Locked @Transactional` on R2DBC"),
                        ratios("With network delay", "Reactor on R2DBC, `lockAndWrite`"),
                        ratios("With network delay", "`@Locked @Transactional` on R2DBC"),
                        ratios("A guarded sale on MySQL", "Reactor on R2DBC, `lockAndWrite`"),
                        ratios("A guarded sale on MySQL", "`@Locked @Transactional` on R2DBC"),
                        ratios("Compared with other libraries", "PostgreSQL, the starter's default"),
                        ratios("Compared with other libraries", "MariaDB, the starter's default"),
                        List.of(
                                find("docs/reliability.md", "stale writes accepted \\| \\*\\*0\\*\\* of ([\\d,]+)"),
                                find("docs/reliability.md", "([\\d,]+) with a lock alone")))
                .flatMap(List::stream);

        assertThat(QUOTED.matcher(section).results().map(MatchResult::group))
                .containsExactlyElementsOf(published.toList());
    }

    @Test
    void firstTableRepeatsRowsOfTheFullOne() {
        String first = find("README.md", "\n(\\|.*?)\n\n");
        String full = find("README.md", "## Performance and reliability(.*?)\n## ");

        assertThat(full.lines()).containsAll(first.lines().toList());
    }

    @Test
    void namesTheCommitOfThePublishedRun() {
        assertThat(find("README.md", "of commit (\\w+)")).isEqualTo(find(RESULTS, "from commit (\\w+)"));
    }

    /** Returns a row's ratios for reused, new and contended locks. */
    private static List<String> ratios(String heading, String label) {
        // Only the first table under the heading has rates. The CPU times below it have the same labels.
        List<List<String>> rows = find(RESULTS, "# " + heading + "\n.*?(\\|.*?)\n\n")
                .lines()
                .map(line -> List.of(line.split(" ?\\| ?", -1)))
                .toList();
        List<String> row = rows.stream()
                .filter(cells -> cells.contains(label))
                .findFirst()
                .orElseThrow(() -> new AssertionError("The table under " + heading + " has no row " + label));
        return Stream.of("16 items", "new names", "4 clients on one item")
                .map(rows.get(0)::indexOf)
                .map(row::get)
                .toList();
    }

    private static String find(String page, String regex) {
        Matcher matcher = Pattern.compile(regex, Pattern.DOTALL).matcher(Pages.read(Pages.ROOT.resolve(page)));
        assertThat(matcher.find()).as("%s has %s", page, regex).isTrue();
        return matcher.group(1);
    }
}
