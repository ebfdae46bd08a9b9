package io.reactivelock.operate.page;

import io.reactivelock.CheckReturnValue;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The permissions that the host grants to one request for a {@link LockPage}. Immutable and thread-safe. */
@CheckReturnValue
public final class PageViewer {
    private static final String MASK = "******";
    private static final Pattern HEADER_NAME = Pattern.compile("[A-Za-z0-9_-]{1,100}");
    private static final Predicate<String> EVERY_NAME = name -> true;
    private static final PageViewer READ_ONLY = new PageViewer(null, null, "", "", "");

    private final @Nullable String operator;
    private final @Nullable Predicate<String> hidden;
    private final String csrfHeader;
    private final String csrfToken;
    private final String hint;

    private PageViewer(
            @Nullable String operator,
            @Nullable Predicate<String> hidden,
            String csrfHeader,
            String csrfToken,
            String hint) {
        this.operator = operator;
        this.hidden = hidden;
        this.csrfHeader = csrfHeader;
        this.csrfToken = csrfToken;
        this.hint = hint;
    }

    /** {@return a viewer that sees all names and cannot revoke} */
    public static PageViewer readOnly() {
        return READ_ONLY;
    }

    /**
     * Returns this viewer with permission to revoke locks.
     *
     * @param operator the name for the log and other operators. A revocation is refused unless it has 1 to 200
     *     characters, without control characters
     * @return the new viewer
     */
    public PageViewer revokingAs(String operator) {
        return new PageViewer(Objects.requireNonNull(operator, "operator"), hidden, csrfHeader, csrfToken, hint);
    }

    /**
     * {@return this viewer with every lock name masked} It cannot search, look up or revoke, and sees no applications,
     * hosts, process ids or operators.
     */
    public PageViewer masked() {
        return masked(EVERY_NAME);
    }

    /**
     * Returns this viewer with some lock names masked. It cannot find, look up or revoke these locks. It also sees no
     * groups, reasons or error details, because they can quote any name.
     *
     * @param hidden true for a name to mask; runs on a driver's thread, and must not block
     * @return the new viewer
     */
    public PageViewer masked(Predicate<String> hidden) {
        return new PageViewer(operator, Objects.requireNonNull(hidden, "hidden"), csrfHeader, csrfToken, hint);
    }

    /**
     * Returns this viewer with the host's CSRF token. The document contains the token, and sends it with each
     * revocation. The host checks it.
     *
     * @param header the name of the header: 1 to 100 letters, digits, hyphens or underscores
     * @param token the value of the header
     * @return the new viewer
     */
    public PageViewer csrf(String header, String token) {
        if (!HEADER_NAME.matcher(header).matches()) {
            throw new IllegalArgumentException("the header must have 1 to 100 letters, digits, hyphens or underscores");
        }
        return new PageViewer(operator, hidden, header, Objects.requireNonNull(token, "token"), hint);
    }

    /**
     * Returns this viewer with a hint, which a read-only page shows in place of its button.
     *
     * @param hint a sentence that says how to allow revoking
     * @return the new viewer
     */
    public PageViewer hint(String hint) {
        return new PageViewer(operator, hidden, csrfHeader, csrfToken, Objects.requireNonNull(hint, "hint"));
    }

    @Nullable
    String operator() {
        return operator;
    }

    String csrfHeader() {
        return csrfHeader;
    }

    String csrfToken() {
        return csrfToken;
    }

    String hint() {
        return hint;
    }

    boolean hidesSome() {
        return hidden != null;
    }

    boolean hidesAll() {
        return EVERY_NAME.equals(hidden);
    }

    boolean hides(String name) {
        return hidden != null && hidden.test(name);
    }

    String shown(String name) {
        return hides(name) ? MASK : name;
    }

    /** Returns the message of a failure, unless it could quote a masked name. */
    String explain(Throwable failure) {
        String message = failure.getMessage();
        return hidesSome() || message == null ? failure.getClass().getSimpleName() : message;
    }
}
