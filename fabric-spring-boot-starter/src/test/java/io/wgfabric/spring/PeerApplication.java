package io.wgfabric.spring;

import io.wgfabric.peer.RemoteNode;
import jakarta.servlet.http.HttpServletRequest;
import java.security.Principal;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.annotation.AuthenticationPrincipal;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** An application that reports what it knows about its caller. */
@EnableAutoConfiguration
@RestController
class PeerApplication {
    static final String WITHOUT_DATABASE =
            "spring.autoconfigure.exclude=" + "org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration,"
                    + "org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration";

    final CountDownLatch slowRequestStarted = new CountDownLatch(1);
    final CountDownLatch slowRequestReleased = new CountDownLatch(1);

    @RequestMapping({"/caller", "/admin"})
    String caller(@AuthenticationPrincipal RemoteNode node, Authentication authentication, HttpServletRequest request) {
        request.getSession();
        return node.name() + " " + authentication.getAuthorities() + " " + request.getRemoteAddr();
    }

    @RequestMapping("/async")
    Callable<String> async(Principal principal) {
        return principal::getName;
    }

    @RequestMapping("/slow")
    String slow() throws InterruptedException {
        slowRequestStarted.countDown();
        slowRequestReleased.await();
        return "finished";
    }
}
