/**
 * A web page that shows the locks of a store, and can free one.
 *
 * <pre>{@code
 * LockPageServer serve() throws IOException {
 *     LockPage page = LockPage.create(LockOperations.create(backend).guard(guard), "Redis at locks-1");
 *     LockPageServer server = LockPageServer.start(page, new InetSocketAddress("127.0.0.1", 0), List.of());
 *     System.out.println(server.uri());
 *     return server;
 * }
 * }</pre>
 *
 * <p>{@link io.reactivelock.operate.page.LockPage} depends on no HTTP library, so any server can host it.
 */
@NullMarked
package io.reactivelock.operate.page;

import org.jspecify.annotations.NullMarked;
