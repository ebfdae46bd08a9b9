package shop;

import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import org.springframework.beans.BeanUtils;

/** Plays scenarios in one JVM. The arguments are a folder for the observations, and the applications' main classes. */
public class Main {
    public static void main(String[] arguments) throws Exception {
        for (String name : List.of(arguments).subList(1, arguments.length)) {
            Scenario scenario = BeanUtils.instantiateClass(Class.forName(name).asSubclass(Scenario.class));
            Path file = Path.of(arguments[0], scenario.getClass().getSimpleName() + ".properties");
            Properties observations = new Site(scenario).observe();
            try (Writer writer = Files.newBufferedWriter(file)) {
                observations.store(writer, null);
            }
        }
        System.exit(0);
    }
}
