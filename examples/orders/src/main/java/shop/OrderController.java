package shop;

import io.wgfabric.peer.FabricPeer;
import io.wgfabric.peer.RemoteNode;
import org.springframework.http.ResponseEntity;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.security.core.annotation.AuthenticationPrincipal;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Lets nodes with the tag {@code checkout} place orders, and those with the tag {@code support} read them too. */
@RestController
class OrderController {
    record Order(long id, String item, String caller, String replica) {}

    private final JdbcClient database;
    private final FabricPeer self;

    OrderController(JdbcClient database, FabricPeer self) {
        this.database = database;
        this.self = self;
    }

    @PostMapping("/orders")
    @PreAuthorize("hasAuthority('tag:checkout')")
    Order place(@RequestParam String item, @AuthenticationPrincipal RemoteNode caller) {
        return database.sql("INSERT INTO orders (item, caller, replica) VALUES (?, ?, ?) RETURNING *")
                .params(item, caller.name().text(), self.name().text())
                .query(Order.class)
                .single();
    }

    @GetMapping("/orders/{id}")
    @PreAuthorize("hasAnyAuthority('tag:checkout', 'tag:support')")
    ResponseEntity<Order> find(@PathVariable long id) {
        return ResponseEntity.of(database.sql("SELECT * FROM orders WHERE id = ?")
                .param(id)
                .query(Order.class)
                .optional());
    }
}
