package io.reactivelock.consumers;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** The fenced blocks of a page, from which a reader copies a project. */
final class Page {
    private static final Path ROOT = Path.of("..", "..", "..");

    private final String name;
    private final String text;

    private Page(String name, String text) {
        this.name = name;
        this.text = text;
    }

    /** Reads a page, named from the root of the project. */
    static Page read(String name) throws IOException {
        return new Page(name, Files.readString(ROOT.resolve(name)).replace("\r\n", "\n"));
    }

    /** Returns the only block of a language that contains a text. */
    String block(String language, String part) {
        List<String> blocks = Pattern.compile("^```" + language + "\n(.*?)^```$", Pattern.DOTALL | Pattern.MULTILINE)
                .matcher(text)
                .results()
                .map(it -> it.group(1))
                .filter(it -> it.contains(part))
                .toList();
        assertThat(blocks)
                .as("blocks in %s with '%s' in %s", language, part, name)
                .hasSize(1);
        return blocks.get(0);
    }

    /** Replaces the address that a block shows with a real address. */
    static String replace(String block, String shown, String actual) {
        assertThat(block).containsOnlyOnce(shown);
        return block.replace(shown, actual);
    }
}
