package io.reactivelock.pages;

/**
 * A code block of a page.
 *
 * @param page the file, from the root of the project, with slashes
 * @param line the first line of the code
 * @param language the block's label
 * @param code the text
 */
record Snippet(String page, int line, String language, String code) {
    String place() {
        return page + ':' + line;
    }

    /** Prefixes a message with its page and line. */
    String problem(String what) {
        return place() + " " + what;
    }
}
