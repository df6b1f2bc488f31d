package io.wgfabric.examples;

import io.wgfabric.api.Fabric;
import io.wgfabric.api.FabricException;
import io.wgfabric.manager.EmbeddedManager;
import java.time.Duration;
import java.util.List;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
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

/**
 * Shows how to embed a manager in a Spring Boot application. The application is an online shop with the same routes as
 * {@link JavalinExample}. The starter runs the manager on port 7443, and the shop keeps port 8080.
 *
 * <p>Start it on each of three machines with the same environment:
 *
 * <pre>
 * FABRIC_MANAGER_DATA_DIRECTORY=/var/lib/shop
 * FABRIC_MANAGER_MEMBERS=10.0.0.1,10.0.0.2,10.0.0.3
 * FABRIC_MANAGER_SECRET=…    from 'openssl rand -hex 32'; authenticates the members
 * SHOP_KEY=…                 the API key of the shop's staff
 * </pre>
 */
@SpringBootConfiguration(proxyBeanMethods = false)
@EnableAutoConfiguration
@Import(SpringBootExample.CustomerController.class)
public class SpringBootExample {
    public static void main(String[] arguments) {
        var context = SpringApplication.run(SpringBootExample.class, arguments);
        context.getBean(EmbeddedManager.class).awaitReady(Duration.ofMinutes(10));
        System.out.println("Shop is ready.");
    }

    @RestController
    static class CustomerController {
        private final CustomerProvisioningService shop;

        CustomerController(Fabric fabric) {
            shop = new CustomerProvisioningService(fabric, CustomerProvisioningService.requireEnv("SHOP_KEY"));
        }

        @PostMapping("/customers/{customer}/orders/{order}/{boxes}")
        String sell(
                @RequestHeader(CustomerProvisioningService.KEY_HEADER) String key,
                @PathVariable String customer,
                @PathVariable String order,
                @PathVariable int boxes) {
            return requireStaff(key).sell(customer, order, boxes);
        }

        @GetMapping("/customers/{customer}/boxes")
        List<CustomerProvisioningService.BoxSummary> boxes(
                @RequestHeader(CustomerProvisioningService.KEY_HEADER) String key, @PathVariable String customer) {
            return requireStaff(key).boxes(customer);
        }

        private CustomerProvisioningService requireStaff(String key) {
            if (!shop.isStaff(key)) {
                throw new ResponseStatusException(HttpStatus.FORBIDDEN, "invalid Shop-Key header");
            }
            return shop;
        }

        @ExceptionHandler({FabricException.class, IllegalArgumentException.class})
        ResponseEntity<String> handleError(RuntimeException failure) {
            return ResponseEntity.status(CustomerProvisioningService.statusOf(failure))
                    .body(failure.getMessage());
        }
    }
}
