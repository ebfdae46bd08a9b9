import io.reactivelock.fencing.mysql.internal.MySqlSchema;
import java.util.List;

class Main {
    public static void main(String[] arguments) throws Exception {
        System.out.println("held " + new MySqlSchema().create(List.of()).size() + " statements");
    }
}
