package io.reactivelock.command;

/**
 * One option of a command.
 *
 * @param name the long form, such as {@code --wait}
 * @param letter the short form, such as {@code -w}; empty if there is none
 * @param value the name of the value in the help, such as {@code TIME}; empty for a flag
 * @param help the description
 */
record Option(String name, String letter, String value, String help) {
    static Option flag(String name, String help) {
        return new Option(name, "", "", help);
    }

    static Option valued(String name, String value, String help) {
        return new Option(name, "", value, help);
    }

    Option or(String shortForm) {
        return new Option(name, shortForm, value, help);
    }

    boolean isFlag() {
        return value.isEmpty();
    }

    String helpLine() {
        String forms = (letter.isEmpty() ? "    " : letter + ", ") + name + " " + value;
        return "  " + forms + " ".repeat(Math.max(1, 26 - forms.length())) + help;
    }
}
