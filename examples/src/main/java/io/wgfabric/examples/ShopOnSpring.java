package io.wgfabric.examples;

import io.wgfabric.api.RejectedException;
import io.wgfabric.api.UnavailableException;
import io.wgfabric.manager.EmbeddedManager;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/** The shop on Spring Boot, with the routes of {@link ShopOnJdk}. Spring finds the fabric's JSON module by itself. */
@SpringBootConfiguration(proxyBeanMethods = false)
@EnableAutoConfiguration
@Import({FabricOnTomcat.class, ShopOnSpring.Customers.class})
public class ShopOnSpring {
    public static void main(String[] arguments) {
        var unused = SpringApplication.run(ShopOnSpring.class, arguments)
                .getBean(EmbeddedManager.class)
                .ready()
                .thenRun(() -> System.out.println("The shop is open."));
    }

    /** Spring closes it when the application stops. */
    @Bean
    EmbeddedManager manager() {
        return BoxShop.startManager();
    }

    @RestController
    static class Customers {
        private final BoxShop shop;

        Customers(EmbeddedManager manager) {
            shop = new BoxShop(manager::fabric, BoxShop.setting("SHOP_KEY"));
        }

        @PostMapping("/customers/{customer}/orders/{order}/{boxes}")
        CompletionStage<String> sell(
                @RequestHeader(BoxShop.KEY_HEADER) String key,
                @PathVariable String customer,
                @PathVariable String order,
                @PathVariable int boxes) {
            return forStaff(key).sell(customer, order, boxes);
        }

        @GetMapping("/customers/{customer}/boxes")
        List<BoxShop.Box> boxes(@RequestHeader(BoxShop.KEY_HEADER) String key, @PathVariable String customer) {
            return forStaff(key).boxes(customer);
        }

        private BoxShop forStaff(String key) {
            if (!shop.isStaff(key)) {
                throw new ResponseStatusException(HttpStatus.FORBIDDEN, "show the shop's key");
            }
            return shop;
        }

        @ExceptionHandler({UnavailableException.class, RejectedException.class, IllegalArgumentException.class})
        ResponseEntity<String> refuse(RuntimeException failure) {
            return ResponseEntity.status(BoxShop.statusOf(failure)).body(failure.getMessage());
        }
    }
}
