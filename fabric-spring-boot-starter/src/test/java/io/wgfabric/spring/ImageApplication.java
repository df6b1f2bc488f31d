package io.wgfabric.spring;

import io.wgfabric.peer.FabricPeer;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Bean;

/** Prints which peer its beans get, and exits. AOT processing needs a top-level main class. */
@EnableAutoConfiguration
class ImageApplication {
    public static void main(String[] arguments) {
        new SpringApplicationBuilder(ImageApplication.class)
                .web(WebApplicationType.NONE)
                .properties(PeerApplication.WITHOUT_DATABASE)
                .run(arguments)
                .close();
    }

    @Bean
    String report(ObjectProvider<FabricPeer> peers) {
        peers.ifAvailable(peer -> System.out.println("Injected the peer " + peer.name()));
        return "";
    }
}
