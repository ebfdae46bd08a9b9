package shop;

import io.reactivelock.quarkus.Locked;
import jakarta.transaction.Transactional;
import jakarta.ws.rs.POST;
import jakarta.ws.rs.Path;

@Path("/sell/{sku}")
public class Shop {
    @POST
    @Locked("item:{sku}")
    @Transactional
    public int sell(String sku) {
        return ++Item.<Item>findById(sku).sold;
    }
}
