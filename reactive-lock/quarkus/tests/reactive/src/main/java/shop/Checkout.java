package shop;

import io.quarkus.hibernate.reactive.panache.common.WithTransaction;
import io.reactivelock.quarkus.Locked;
import io.smallrye.mutiny.Uni;
import io.vertx.core.http.HttpMethod;
import io.vertx.mutiny.core.Vertx;
import io.vertx.mutiny.core.http.HttpClient;
import io.vertx.mutiny.core.http.HttpClientRequest;
import jakarta.ws.rs.POST;
import jakarta.ws.rs.Path;
import org.eclipse.microprofile.config.ConfigProvider;

/** Calls a payment service between its read and its write, which lets {@code TwoProcessesTest} stop a holder there. */
@Path("/checkout")
public class Checkout {
    private final HttpClient http;

    Checkout(Vertx vertx) {
        http = vertx.createHttpClient();
    }

    @POST
    @Path("fenced/{sku}")
    @Locked("item:{sku}")
    @WithTransaction
    public Uni<Integer> fenced(String sku) {
        return sell(sku);
    }

    @POST
    @Path("expiring/{sku}")
    @Locked(value = "item:{sku}", leaseTime = "3s")
    @WithTransaction
    public Uni<Integer> expiring(String sku) {
        return sell(sku);
    }

    @POST
    @Path("unfenced/{sku}")
    @Locked(value = "item:{sku}", fenced = false)
    @WithTransaction
    public Uni<Integer> unfenced(String sku) {
        return sell(sku);
    }

    private Uni<Integer> sell(String sku) {
        return Item.<Item>findById(sku).call(this::pay).call(() -> Receipt.of(sku).persist()).map(item -> ++item.sold);
    }

    private Uni<?> pay() {
        int port = ConfigProvider.getConfig().getValue("shop.payment-port", Integer.class);
        return http.request(HttpMethod.GET, port, "127.0.0.1", "/").chain(HttpClientRequest::send);
    }
}
