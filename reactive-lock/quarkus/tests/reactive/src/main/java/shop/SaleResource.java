package shop;

import io.quarkus.hibernate.reactive.panache.common.WithTransaction;
import io.reactivelock.quarkus.Locked;
import io.smallrye.mutiny.Uni;
import jakarta.ws.rs.POST;
import jakarta.ws.rs.Path;

@Path("/sell/{sku}")
public class SaleResource {
    @POST
    @Locked("item:{sku}")
    @WithTransaction
    public Uni<Integer> sell(String sku) {
        return Item.<Item>findById(sku).map(item -> ++item.sold);
    }
}
