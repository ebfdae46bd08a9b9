package shop;

import io.quarkus.hibernate.reactive.panache.PanacheEntityBase;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import java.util.UUID;

/** One committed sale. An item with more receipts than sales has lost an update. */
@Entity
@Table(name = "receipt")
public class Receipt extends PanacheEntityBase {
    @Id
    public String id;

    public String sku;

    static Receipt of(String sku) {
        Receipt receipt = new Receipt();
        receipt.id = UUID.randomUUID().toString();
        receipt.sku = sku;
        return receipt;
    }
}
