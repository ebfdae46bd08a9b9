package io.reactivelock.operate.page;

import io.reactivelock.shared.internal.Resources;
import io.reactivelock.shared.internal.Sha256;
import java.util.Base64;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The HTML document. Its style and scripts are inline, because the page has only one address. */
final class Document {
    private static final String STYLE = resource("page.css");
    private static final String SCRIPT = Stream.of(
                    "text.js", "server.js", "table.js", "detail.js", "free.js", "page.js")
            .map(Document::resource)
            .collect(Collectors.joining("\n", "'use strict';\n", ""));

    /** The document repeats this policy in a meta element, in case a host or a proxy drops the header. */
    static final String POLICY = "default-src 'none'; style-src " + hash(STYLE) + "; script-src " + hash(SCRIPT)
            + "; img-src data:; connect-src 'self'; base-uri 'none'; form-action 'none'"
            + "; require-trusted-types-for 'script'";

    private static final String TEMPLATE = resource("page.html")
            .replace("{{policy}}", POLICY)
            .replace("{{style}}", STYLE)
            .replace("{{script}}", SCRIPT);

    private final String store;

    Document(String store) {
        this.store = store;
    }

    String html(PageViewer viewer) {
        PageJson settings = new PageJson()
                .put("store", store)
                .put("csrfHeader", viewer.csrfHeader())
                .put("csrfToken", viewer.csrfToken());
        return TEMPLATE.replace("{{settings}}", settings.toString());
    }

    /** A browser hashes the text after it has changed each CRLF, as in a checkout on Windows, to LF. */
    private static String resource(String name) {
        return Resources.text(Document.class.getResourceAsStream(name), name).replace("\r\n", "\n");
    }

    private static String hash(String text) {
        return "'sha256-" + Base64.getEncoder().encodeToString(Sha256.of(text)) + "'";
    }
}
