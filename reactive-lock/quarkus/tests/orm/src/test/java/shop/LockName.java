package shop;

import io.reactivelock.blocking.HeldLock;
import io.reactivelock.quarkus.Locked;
import jakarta.transaction.Transactional;
import jakarta.ws.rs.POST;
import jakarta.ws.rs.Path;

/** The resource that {@link DevModeTest} edits. */
@Path("/name/{sku}")
public class LockName {
    @POST
    @Locked("before:{sku}")
    @Transactional
    public String name(String sku) {
        return HeldLock.current().orElseThrow().name();
    }
}
