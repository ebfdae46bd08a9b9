package shop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quarkus.test.QuarkusDevModeTest;
import io.quarkus.test.common.QuarkusTestResource;
import io.reactivelock.quarkustests.ShopServers;
import io.reactivelock.testservers.Ports;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import org.jboss.shrinkwrap.api.asset.StringAsset;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("dev-mode")
@QuarkusTestResource(ShopServers.class)
class DevModeTest {
    private static final int PORT = Ports.free();

    @RegisterExtension
    static final QuarkusDevModeTest APPLICATION = new QuarkusDevModeTest()
            .withApplicationRoot(jar -> jar.addClasses(LockName.class, Item.class)
                    .addAsResource(
                            new StringAsset("reactive-lock.defaults.wait-time=2m\nquarkus.http.port=" + PORT),
                            "application.properties"));

    @Test
    void reloadsANameThatIsBrokenAndThenRepaired() throws Exception {
        assertThat(call()).isEqualTo("before:pear");

        APPLICATION.modifySourceFile(LockName.class, source -> source.replace("before:{sku}", "after:{id}"));
        assertThat(call()).contains("names none of the parameters");

        APPLICATION.modifySourceFile(LockName.class, source -> source.replace("{id}", "{sku}"));
        assertThat(call()).isEqualTo("after:pear");
    }

    private static String call() throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://localhost:" + PORT + "/name/pear"))
                .version(HttpClient.Version.HTTP_1_1)
                .POST(HttpRequest.BodyPublishers.noBody())
                .timeout(Duration.ofMinutes(2))
                .build();
        return HttpClient.newHttpClient()
                .send(request, HttpResponse.BodyHandlers.ofString())
                .body();
    }
}
