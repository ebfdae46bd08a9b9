package shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.quarkus.cache.CacheInvalidate;
import io.quarkus.cache.CacheInvalidateAll;
import io.quarkus.cache.CacheResult;
import io.quarkus.rest.client.reactive.Url;
import io.quarkus.test.QuarkusUnitTest;
import io.quarkus.test.common.QuarkusTestResource;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.quarkustests.ShopServers;
import io.smallrye.mutiny.Uni;
import io.smallrye.mutiny.unchecked.Unchecked;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import jakarta.transaction.Transactional;
import jakarta.ws.rs.GET;
import jakarta.ws.rs.POST;
import java.net.InetSocketAddress;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.eclipse.microprofile.rest.client.inject.RegisterRestClient;
import org.eclipse.microprofile.rest.client.inject.RestClient;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;

@QuarkusTestResource(value = ShopServers.class, restrictToAnnotatedClass = true)
class ResultCacheTest {
    @RegisterExtension
    static final QuarkusUnitTest APPLICATION = new QuarkusUnitTest().withEmptyApplication();

    @Singleton
    static class Stock {
        private int codes;

        @Inject
        DataSource pool;

        @CacheResult(cacheName = "sold")
        String sold() throws SQLException {
            return query(pool, "SELECT sold FROM item");
        }

        @CacheResult(cacheName = "sold")
        Uni<String> soldLater(String key) {
            return Uni.createFrom().item(Unchecked.supplier(() -> query(pool, "SELECT sold FROM item")));
        }

        @CacheResult(cacheName = "reported")
        String reported() throws SQLException {
            return query(pool, "SELECT sold FROM item");
        }

        @CacheResult(cacheName = "constant")
        String constant() throws SQLException {
            return query(pool, "SELECT random()");
        }

        @CacheResult(cacheName = "codes")
        int code() {
            return ++codes;
        }

        @CacheInvalidate(cacheName = "sent")
        @CacheResult(cacheName = "sent")
        String send(String user) throws SQLException {
            return query(pool, "SELECT random()");
        }

        @CacheResult(cacheName = "sent")
        String sent(String user) {
            return "none";
        }

        @CachePut("issued")
        String issue(String user) throws SQLException {
            return query(pool, "SELECT random()");
        }

        @Cacheable(cacheNames = "issued")
        String issued(String user) {
            return "none";
        }

        @CachePut("issued")
        @CacheEvict(cacheNames = "counted", allEntries = true)
        String reset(String user) {
            return "none";
        }

        @Cacheable("counted")
        String soldInSpringStyle(String key) throws SQLException {
            return query(pool, "SELECT sold FROM item");
        }

        @CacheInvalidateAll(cacheName = "sold")
        @CacheInvalidateAll(cacheName = "codes")
        void forget() {}
    }

    /** Like an entity, this class is no bean. */
    static class Reports {
        private static int numbers;

        @CacheResult(cacheName = "numbers")
        static int number() {
            return ++numbers;
        }

        @CacheInvalidateAll(cacheName = "reported")
        static void forget() {}
    }

    public interface Tokens {
        @GET
        @CacheResult(cacheName = "inherited")
        String inherited(@Url String url);
    }

    @RegisterRestClient(baseUri = "http://localhost")
    public interface Login extends Tokens {
        @POST
        @CacheResult(cacheName = "token")
        String token(@Url String url);
    }

    @Singleton
    static class Sales {
        @Locked("item")
        @Transactional
        <T> T fenced(Callable<T> work) throws Exception {
            return work.call();
        }

        @Locked(value = "item", fenced = false)
        <T> T unfenced(Callable<T> work) throws Exception {
            return work.call();
        }
    }

    @Inject
    Stock stock;

    @Inject
    Sales sales;

    @RestClient
    Login login;

    @Inject
    DataSource pool;

    @BeforeEach
    void createItem() throws SQLException {
        try (Connection connection = pool.getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE IF NOT EXISTS item AS SELECT 0 AS sold");
        }
    }

    @Test
    void theSubscriberOfAUniDecides() throws Exception {
        Duration patience = Duration.ofMinutes(2);
        Uni<String> sold = stock.soldLater("item");
        String cached = sold.await().atMost(patience);
        String current = sell();

        assertThat(sales.fenced(() -> sold.await().atMost(patience))).isEqualTo(current);
        assertThat(sold.await().atMost(patience)).isEqualTo(cached);
    }

    @Test
    void onlyAFencedHolderBypassesACacheOfRows() throws Exception {
        stock.forget();
        String cached = stock.sold();
        String current = sell();

        assertThat(sales.fenced(stock::sold)).isEqualTo(current);
        assertThat(sales.unfenced(stock::sold)).isEqualTo(cached);
        assertThat(stock.sold()).isEqualTo(cached);
    }

    @Test
    void aRolledBackRowDoesNotReachTheCache() throws Exception {
        stock.forget();
        String committed = sell();

        assertThatThrownBy(() -> sales.fenced(() -> {
                    sell();
                    throw new IllegalStateException("declined at " + stock.sold());
                }))
                .hasMessage("declined at " + (Integer.parseInt(committed) + 1));
        assertThat(stock.sold()).isEqualTo(committed);
    }

    @Test
    void aHolderUsesConstantRowsAndValuesThatNoDatabaseHas() throws Exception {
        String constant = stock.constant();
        int code = stock.code();

        assertThat(sales.fenced(stock::constant)).isEqualTo(constant);
        assertThat(sales.fenced(stock::code)).isEqualTo(code);
    }

    @Test
    void aHolderStoresAValueThatNoDatabaseHas() throws Exception {
        String code = sales.fenced(() -> stock.send("ann"));

        assertThat(sales.fenced(() -> stock.sent("ann"))).isEqualTo(code);
    }

    @Test
    void theRulesApplyToSpringsAnnotations() throws Exception {
        String code = sales.fenced(() -> stock.issue("ann"));
        stock.soldInSpringStyle("spring");
        String current = sell();

        assertThat(sales.fenced(() -> stock.issued("ann"))).isEqualTo(code);
        assertThat(sales.fenced(() -> stock.soldInSpringStyle("spring"))).isEqualTo(current);
    }

    @Test
    void staticMethodsCountOutsideBeans() throws Exception {
        stock.reported();
        String current = sell();
        int number = Reports.number();

        assertThat(sales.fenced(stock::reported)).isEqualTo(current);
        assertThat(sales.fenced(Reports::number)).isEqualTo(number);
    }

    @Test
    void aHolderUsesTheCacheOfARestClient() throws Exception {
        AtomicInteger requests = new AtomicInteger();
        HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0, "/", exchange -> {
            requests.incrementAndGet();
            exchange.sendResponseHeaders(200, 1);
            exchange.getResponseBody().write('t');
            exchange.close();
        });
        server.start();
        String url = "http://127.0.0.1:" + server.getAddress().getPort();
        try {
            sales.fenced(() -> login.token(url) + login.inherited(url));
            sales.fenced(() -> login.token(url) + login.inherited(url));
        } finally {
            server.stop(0);
        }

        assertThat(requests).hasValue(2);
    }

    private String sell() throws SQLException {
        return query(pool, "UPDATE item SET sold = sold + 1 RETURNING sold");
    }

    static String query(DataSource pool, String sql) throws SQLException {
        try (Connection connection = pool.getConnection();
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            rows.next();
            return rows.getString(1);
        }
    }
}
