package shop;

import io.quarkus.hibernate.reactive.panache.PanacheEntityBase;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;

@Entity
public class Item extends PanacheEntityBase {
    @Id
    public String sku;

    public int units;

    boolean sell() {
        if (units == 0) {
            return false;
        }
        units--;
        return true;
    }
}
