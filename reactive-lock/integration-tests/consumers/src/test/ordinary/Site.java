package shop;

import java.lang.reflect.Proxy;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.util.ClassUtils;

/** One run of an application on new databases. It records the responses, the stored data and the beans' types. */
public final class Site {
    static final AtomicInteger GRANTS = new AtomicInteger();

    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private final Scenario scenario;
    private final Map<String, Database> databases = new LinkedHashMap<>();
    private final Properties observations = new Properties();
    private ConfigurableApplicationContext context;
    private int calls;

    Site(Scenario scenario) {
        this.scenario = scenario;
    }

    /** Returns the database of {@code spring.datasource} and {@code spring.r2dbc}. */
    public Database database() {
        return database("main");
    }

    public Database database(String name) {
        return databases.computeIfAbsent(name, _ -> new Database());
    }

    /** Starts the application. Its settings have the form {@code key=value}. */
    public void start(String... settings) {
        SpringApplication application = new SpringApplication(scenario.getClass());
        application.setDefaultProperties(Map.of(
                "spring.datasource.url", "jdbc:" + database().address(),
                "spring.datasource.username", database().owner(),
                "spring.datasource.password", Database.PASSWORD,
                "spring.r2dbc.url", "r2dbc:" + database().address(),
                "spring.r2dbc.username", database().owner(),
                "spring.r2dbc.password", Database.PASSWORD));
        started(application.run(Stream.of(settings).map("--"::concat).toArray(String[]::new)));
    }

    /** Takes over an application that the scenario has started itself. */
    public void started(ConfigurableApplicationContext application) {
        context = application;
    }

    /** Sends a request. The expected response is the status, a space and the body. */
    public void post(String path, String expected) throws Exception {
        String port = context.getEnvironment().getRequiredProperty("local.server.port");
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                .POST(HttpRequest.BodyPublishers.noBody())
                .timeout(Duration.ofMinutes(2))
                .build();
        HttpResponse<String> response = HTTP.send(request, HttpResponse.BodyHandlers.ofString());
        responded(path, response.statusCode() + " " + response.body(), expected);
    }

    /** Records the outcome of a call that is not an HTTP request. */
    public void responded(String call, String response, String expected) {
        String key = "response %02d to %s".formatted(++calls, call);
        observations.put(key, response);
        observations.put("expected " + key, expected);
    }

    Properties observe() {
        GRANTS.set(0);
        try {
            scenario.play(this);
            recordBeans();
        } catch (Exception e) {
            e.printStackTrace();
            observations.put("failure", NestedExceptionUtils.getMostSpecificCause(e).toString());
        }
        if (context != null) {
            context.close();
        }
        databases.forEach((name, database) ->
                database.tables().forEach((table, rows) -> observations.put("table " + name + "." + table, rows)));
        observations.put("grants", GRANTS.toString());
        return observations;
    }

    /** A generated subclass counts as its superclass, because every injection point still accepts it. */
    private void recordBeans() {
        for (String name : context.getBeanDefinitionNames()) {
            Object bean = context.getBeanFactory().getSingleton(name);
            Class<?> type = bean == null ? context.getType(name, false) : ClassUtils.getUserClass(bean);
            String text = type != null && Proxy.isProxyClass(type)
                    ? "proxy of " + type.getInterfaces()[0]
                    : String.valueOf(type).replaceFirst("\\$\\$Lambda.*", "");
            observations.put("bean " + name, text);
        }
    }
}
