package io.reactivelock.generated.surroundings;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Reads the grants from the database administration page. A site's users get no other privileges. */
final class Manual {
    private static final Path PAGE = Path.of("../../docs/fence-operations.md");
    private static final Pattern SECTION = Pattern.compile("(?ms)^## Privileges$(.*?)^## ");
    private static final Pattern BLOCK = Pattern.compile("(?ms)^```\\w+$(.*?)^```$");

    private Manual() {}

    /** Returns the page's statements for a site, with its names in place of those of the example. */
    static List<String> grants(Site site) {
        List<String> grants = BLOCK.matcher(section())
                .results()
                .map(block -> block.group(1))
                .filter(block -> block.contains("shop.*") != site.isPostgres())
                .limit(1)
                .flatMap(block -> Stream.of(block.split(";", -1)))
                .filter(grant -> site.store() == Store.DATABASE || !grant.contains("only if the locks are in this"))
                .map(grant -> grant.replaceAll("--.*", "")
                        .replace("shop_owner", site.owner())
                        .replaceAll("\\b(shop|public)\\b", site.name())
                        .strip())
                .filter(grant -> !grant.isEmpty())
                .toList();
        if (grants.isEmpty()) {
            throw new IllegalStateException(PAGE + " has no grants for this database");
        }
        return grants;
    }

    private static String section() {
        try {
            Matcher section = SECTION.matcher(Files.readString(PAGE));
            if (!section.find()) {
                throw new IllegalStateException(PAGE + " has no section on privileges");
            }
            return section.group(1);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
