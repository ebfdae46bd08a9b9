package shop;

import io.quarkus.hibernate.reactive.panache.Panache;
import io.quarkus.hibernate.reactive.panache.common.WithTransaction;
import io.reactivelock.quarkus.Locked;
import io.smallrye.mutiny.Uni;
import jakarta.inject.Inject;
import jakarta.ws.rs.POST;
import jakarta.ws.rs.Path;
import jakarta.ws.rs.WebApplicationException;

/** Correct and mistaken ways to call {@link SaleResource#sell}. */
@Path("/orders")
public class Orders {
    @Inject
    SaleResource shop;

    @POST
    @Path("pair/{first}/{second}")
    @Locked({"item:{first}", "item:{second}"})
    @WithTransaction
    public Uni<Integer> pair(String first, String second) {
        return shop.sell(first).chain(() -> shop.sell(second));
    }

    @POST
    @Path("declined/{sku}")
    @Locked("item:{sku}")
    @WithTransaction
    public Uni<Integer> declined(String sku) {
        return shop.sell(sku).call(Panache::flush).onItem().failWith(() -> new WebApplicationException(402));
    }

    @POST
    @Path("unfenced/{sku}")
    @Locked(value = "item:{sku}", fenced = false)
    @WithTransaction
    public Uni<Integer> unfenced(String sku) {
        return sellUnfenced(sku);
    }

    @Locked(value = "item:{sku}", fenced = false)
    @WithTransaction
    Uni<Integer> sellUnfenced(String sku) {
        return Item.<Item>findById(sku).map(item -> ++item.sold);
    }

    @POST
    @Path("closed-session/{sku}")
    public Uni<Integer> closedSession(String sku) {
        return Panache.withSession(() -> Item.findById(sku)).chain(() -> shop.sell(sku));
    }

    @POST
    @Path("open-session/{sku}")
    public Uni<String> openSession(String sku) {
        return outcome(Item.findById(sku).chain(() -> shop.sell(sku)));
    }

    @POST
    @Path("in-transaction/{sku}")
    @WithTransaction
    public Uni<String> inTransaction(String sku) {
        return Item.findById(sku).chain(() -> outcome(shop.sell(sku)));
    }

    @POST
    @Path("joined/{sku}")
    @WithTransaction
    public Uni<Integer> joined(String sku) {
        return shop.sell(sku).chain(() -> shop.sell(sku));
    }

    private static Uni<String> outcome(Uni<?> sale) {
        return sale.replaceWith("sold").onFailure().recoverWithItem(Throwable::toString);
    }
}
