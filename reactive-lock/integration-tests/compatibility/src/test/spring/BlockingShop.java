package shop;

import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.Locked;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.net.URI;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** Blocking locked methods on the driver and on a lazy proxy, beside a second database that has no guard. */
@EnableAutoConfiguration
@EnableTransactionManagement
public class BlockingShop {
    private static final LockBackend LOCKS = InMemoryLockBackend.create();

    public static class Service {
        @Locked("item:#{#p0}")
        public Object locked(String sku, Supplier<Object> work) { return work.get(); }

        @Locked("item:#{#p0}") @Transactional
        public Object transactional(String sku, Supplier<Object> work) { return work.get(); }

        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public Object apart(Supplier<Object> work) { return work.get(); }

        @Transactional(readOnly = true)
        public Object reading(Supplier<Object> work) { return work.get(); }
    }

    public static void main(String[] arguments) {
        URI server = URI.create(arguments[0].substring("r2dbc:".length()));
        new JdbcTemplate(driver(server, "postgres")).execute("CREATE DATABASE reports");
        for (String database : List.of("postgres", "reports")) {
            new JdbcTemplate(driver(server, database)).execute("CREATE TABLE sale (id serial, sku text UNIQUE)");
        }
        run("driver", driver(server, "postgres"), server);
        run("lazy", new LazyConnectionDataSourceProxy(driver(server, "postgres")), server);
        System.exit(0);
    }

    private static DataSource driver(URI server, String database) {
        String[] login = server.getUserInfo().split(":", 2);
        return new DriverManagerDataSource("jdbc:postgresql://" + server.getHost() + ":" + server.getPort() + "/" + database,
                login[0], login.length > 1 ? login[1] : "");
    }

    private static void run(String shape, DataSource primary, URI server) {
        try (ConfigurableApplicationContext context = start(primary, server)) {
            Service service = context.getBean(Service.class);
            JdbcTemplate sql = new JdbcTemplate(context.getBean(DataSource.class));
            JdbcTemplate reports = new JdbcTemplate(context.getBean("reports", DataSource.class));
            JdbcTemplate ownGuard =
                    new JdbcTemplate(JdbcFencingGuard.create(context.getBean("second", DataSource.class)).dataSource());
            Supplier<Object> count = () -> sql.queryForObject("SELECT count(*) FROM sale", Long.class);
            Map<String, Supplier<Object>> cases = new LinkedHashMap<>();
            cases.put("auto-commit", () -> service.locked("a", () -> sell(sql, shape + 1)));
            cases.put("commit", () -> service.transactional("a", () -> sell(sql, shape + 2)));
            cases.put("rollback", () -> service.transactional("a", () -> sell(sql, shape + 3) / 0));
            cases.put("duplicate", () -> service.locked("a", () -> sell(sql, shape + 1)));
            cases.put("re-entry", () -> service.transactional("a", () -> sell(sql, shape + 4)
                    + " " + service.transactional("a", () -> sell(sql, shape + 5))
                    + " " + service.apart(() -> service.locked("a", count))));
            cases.put("two locks", () -> service.locked("a", () -> service.transactional("b", () -> sell(sql, shape + 6))));
            cases.put("read-only", () -> service.locked("a", () -> service.reading(count)));
            cases.put("foreign database", () -> service.transactional("a", () -> sell(reports, shape + 7)));
            cases.put("own guard", () -> service.locked("a", () -> sell(ownGuard, shape + 8)));
            cases.forEach((name, call) ->
                    System.out.println("result " + shape + ", " + name + ": " + outcome(call) + ", stored " + count.get()));
        }
    }

    private static Object outcome(Supplier<Object> call) {
        try {
            return call.get();
        } catch (ArithmeticException | DuplicateKeyException e) {
            return e.getClass().getSimpleName();
        } catch (RuntimeException e) {
            return "unexpected " + e;
        }
    }

    private static int sell(JdbcTemplate sql, String sku) {
        return sql.update("INSERT INTO sale (sku) VALUES (?)", sku);
    }

    private static ConfigurableApplicationContext start(DataSource primary, URI server) {
        List<String> others = new ArrayList<>(ImportCandidates.load(AutoConfiguration.class, null).getCandidates());
        others.removeIf(name -> name.startsWith("io.reactivelock.") || name.endsWith(".AopAutoConfiguration"));
        return new SpringApplicationBuilder(BlockingShop.class)
                .web(WebApplicationType.NONE)
                .properties("spring.autoconfigure.exclude=" + String.join(",", others), "logging.level.root=error",
                        "reactive-lock.initialize-schema=always")
                .initializers((GenericApplicationContext beans) -> {
                    beans.registerBean(LockBackend.class, () -> LOCKS);
                    beans.registerBean(Service.class);
                    beans.registerBean("main", DataSource.class, () -> primary, bean -> bean.setPrimary(true));
                    beans.registerBean("second", DataSource.class, () -> driver(server, "postgres"));
                    beans.registerBean("reports", DataSource.class, () -> driver(server, "reports"));
                    beans.registerBean(DataSourceTransactionManager.class,
                            () -> new DataSourceTransactionManager(beans.getBean(DataSource.class)));
                })
                .run();
    }
}
