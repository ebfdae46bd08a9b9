package shop;

import io.reactivelock.quarkus.Locked;
import jakarta.transaction.Transactional;
import jakarta.ws.rs.POST;
import jakarta.ws.rs.Path;
import java.io.IOException;
import java.net.URI;
import org.eclipse.microprofile.config.ConfigProvider;

/** Calls a payment service between its read and its write, which lets {@code TwoProcessesTest} stop a holder there. */
@Path("/checkout")
public class Checkout {
    @POST
    @Path("fenced/{sku}")
    @Locked("item:{sku}")
    @Transactional
    public int fenced(String sku) throws IOException {
        return sell(sku);
    }

    @POST
    @Path("expiring/{sku}")
    @Locked(value = "item:{sku}", leaseTime = "3s")
    @Transactional
    public int expiring(String sku) throws IOException {
        return sell(sku);
    }

    @POST
    @Path("unfenced/{sku}")
    @Locked(value = "item:{sku}", fenced = false)
    @Transactional
    public int unfenced(String sku) throws IOException {
        return sell(sku);
    }

    private static int sell(String sku) throws IOException {
        Item item = Item.findById(sku);
        pay();
        Receipt.of(sku).persist();
        return ++item.sold;
    }

    private static void pay() throws IOException {
        int port = ConfigProvider.getConfig().getValue("shop.payment-port", Integer.class);
        URI.create("http://127.0.0.1:" + port).toURL().openStream().close();
    }
}
