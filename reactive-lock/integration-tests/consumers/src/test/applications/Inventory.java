package shop;

import io.micrometer.core.instrument.MeterRegistry;
import java.net.ServerSocket;
import java.util.Map;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.util.ClassUtils;

/** An application that takes no lock. It prints its beans with their classes, its meters and its health. */
@SpringBootApplication(proxyBeanMethods = false)
public class Inventory {
    public static void main(String[] arguments) throws Exception {
        ConfigurableApplicationContext context = new SpringApplicationBuilder(Inventory.class)
                .properties("management.endpoints.web.exposure.include=*", "server.address=127.0.0.1", "server.port=0")
                .run(arguments);
        for (String name : context.getBeanDefinitionNames()) {
            Object bean = context.getBeanFactory().getSingleton(name);
            String type = bean == null ? "lazy" : ClassUtils.getUserClass(bean).getName();
            System.out.println("fact bean " + name + " " + type.replaceAll("\\$\\$Lambda.*|\\$Proxy\\d+", ""));
        }
        context.getBean(MeterRegistry.class).forEachMeter(meter -> {
            if (!meter.getId().getName().startsWith("jvm.gc.")) { // these appear with the first collection
                System.out.println("fact meter " + meter.getId().getName());
            }
        });
        Object health = call(context.getBean("healthEndpoint"), "health");
        System.out.println("fact health " + call(health, "getStatus"));
        ((Map<?, ?>) call(health, "getComponents"))
                .forEach((name, part) -> System.out.println("fact health " + name + " " + call(part, "getStatus")));
        System.exit(0);
    }

    /** Boot 3 and Boot 4 have different types for the health. */
    private static Object call(Object target, String method) {
        try {
            return ClassUtils.getPubliclyAccessibleMethodIfPossible(target.getClass().getMethod(method), null).invoke(target);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Moves Boot's default Redis to a port without a server, because a setting would count as a use of Redis. */
    @Bean
    static BeanPostProcessor withoutRedis() throws Exception {
        int port;
        try (ServerSocket free = new ServerSocket(0)) {
            port = free.getLocalPort();
        }
        return new BeanPostProcessor() {
            @Override
            public Object postProcessBeforeInitialization(Object bean, String name) {
                if (name.equals("redisConnectionFactory")) {
                    Object address = call(bean, "getStandaloneConfiguration");
                    new BeanWrapperImpl(address).setPropertyValue("port", port);
                }
                return bean;
            }
        };
    }
}
