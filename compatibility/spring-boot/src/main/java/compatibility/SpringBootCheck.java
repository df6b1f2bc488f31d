package compatibility;

import io.wgfabric.api.Fabric;
import io.wgfabric.peer.RemoteNode;
import java.io.IOException;
import java.net.ConnectException;
import java.net.Socket;
import java.util.List;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.http.MediaType;
import org.springframework.security.core.Authentication;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;
import org.springframework.web.reactive.function.client.WebClient;

/** Runs this application three times in one JVM: as a manager, as a server on the overlay, and as its client. */
@SpringBootApplication
@RestController
public class SpringBootCheck {
    private static final String NO_SERVER = "--spring.main.web-application-type=none";
    private static final String NODE_AUTHENTICATION = "--fabric.peer.security.enabled=true";
    private static final String CALLER = "http://server:8080/caller";

    @GetMapping("/caller")
    List<String> caller(Authentication caller) {
        return List.of(
                ((RemoteNode) caller.getPrincipal()).name().text(),
                caller.getAuthorities().toString());
    }

    public static void main(String[] arguments) throws IOException {
        try (var manager = run(
                        NO_SERVER,
                        "--fabric.manager.data-directory=data",
                        "--fabric.manager.self=127.0.0.1");
                var server = peer(manager, "server", "--management.endpoint.health.show-components=always");
                var client = peer(manager, "client", NO_SERVER)) {
            RestClient rest = client.getBean(RestClient.Builder.class).build();
            WebClient web = client.getBean(WebClient.Builder.class).build();
            report("RestClient", rest.get().uri(CALLER).retrieve().body(String.class));
            report(
                    "WebClient",
                    web.get().uri(CALLER).retrieve().bodyToMono(String.class).block());
            report(
                    "health",
                    rest.get()
                            .uri("http://server:8080/actuator/health/fabricPeer")
                            .retrieve()
                            .body(String.class));
            report(
                    "YAML",
                    rest.get()
                            .uri(CALLER)
                            .accept(MediaType.APPLICATION_YAML)
                            .exchange((request, response) ->
                                    response.getStatusCode().value()));
            try (var socket = new Socket("127.0.0.1", 8080)) {
                report("host port", "open");
            } catch (ConnectException e) {
                report("host port", "closed");
            }
        }
    }

    private static ConfigurableApplicationContext peer(
            ConfigurableApplicationContext manager, String name, String option) {
        var issued = manager.getBean(Fabric.class).tokens().issue(token -> token.tags(name).ephemeral());
        return run(
                "--fabric.peer.name=" + name, "--fabric.peer.token=" + issued.token(), NODE_AUTHENTICATION, option);
    }

    private static ConfigurableApplicationContext run(String... options) {
        return SpringApplication.run(SpringBootCheck.class, options);
    }

    private static void report(String check, Object result) {
        System.out.println("result: " + check + " " + result);
    }
}
