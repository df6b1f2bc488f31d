package io.wgfabric.scale.chaos;

import io.wgfabric.scale.chaos.Asker.Answer;
import io.wgfabric.scale.chaos.Asker.Request;
import io.wgfabric.scale.chaos.Asker.Told;
import io.wgfabric.scale.chaos.Intents.ChangeNode;
import io.wgfabric.scale.chaos.Intents.CreateToken;
import io.wgfabric.scale.chaos.Intents.JoinNode;
import io.wgfabric.scale.chaos.Intents.RevokeToken;
import io.wgfabric.scale.chaos.Ledger.Expected;
import io.wgfabric.scale.chaos.Ledger.NodeFact;
import io.wgfabric.scale.chaos.Ledger.TokenFact;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.history.JoinTokenModel;
import io.wgfabric.simulation.history.NodeLifecycleModel;
import io.wgfabric.simulation.history.Operation;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.LabException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Clients, each at one manager, that contend for the same few tokens, nodes and addresses; and one that asks again what
 * had no answer. Runs from {@link #start} to {@link #stop}.
 */
final class Workload {
    /** The time for which a client goes on with a request before it leaves it to be asked again later. */
    private static final Duration PATIENCE = Duration.ofSeconds(4);

    private static final Duration RESOLVE_PATIENCE = Duration.ofSeconds(1);
    private static final int RECENT_TOKENS = 12;
    private static final int NODES_MANY = 80;
    private static final int ECHOES = 300;
    private static final int FIXED_TOKENS_OF_ADDRESS = 3;

    /**
     * The most tokens of a run. The state keeps no more: then its oldest dead ones go, and an answer about one would be
     * misread.
     */
    private static final int MAX_TOKENS = 9_000;

    /** The number of commands after which a request id may be forgotten: to ask again would then be to ask anew. */
    private static final long MEMORY = 15_000;

    /** @param revision the newest when it was first asked */
    private record Open(Intent intent, long invoked, long revision) {}

    private record Echo(Intent intent) {}

    private final Quorum cluster;
    private final Ledger ledger;
    private final WriteGaps outages;
    private final Asker asker;
    private final long seed;
    private final long pauseNanos;
    private final Duration planned;
    private final long began = System.nanoTime();
    private final AtomicLong numbers = new AtomicLong();
    private final AtomicInteger tokensMade = new AtomicInteger();
    private final AtomicInteger fixedMade = new AtomicInteger();
    private final List<TokenFact> recentTokens = new ArrayList<>();
    private final List<NodeFact> liveNodes = new ArrayList<>();
    private final List<Echo> echoes = new ArrayList<>();
    private final ConcurrentLinkedQueue<Open> open = new ConcurrentLinkedQueue<>();
    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean stopped;
    private volatile boolean quiet;
    private volatile boolean resolving;
    private final AtomicInteger busy = new AtomicInteger();

    /**
     * @param planned how long it will run, which spreads the tokens that it may make
     * @param pause the pause of a client between two requests
     */
    Workload(Quorum cluster, Ledger ledger, WriteGaps outages, long seed, Duration planned, Duration pause) {
        this.cluster = cluster;
        this.ledger = ledger;
        this.outages = outages;
        this.seed = seed;
        this.planned = planned;
        pauseNanos = pause.toNanos();
        asker = new Asker(cluster, ledger);
    }

    /** @param clients the number of clients for each manager that there may be */
    void start(List<FabricNode> hosts, int clients) {
        for (FabricNode host : hosts) {
            for (int i = 0; i < clients; i++) {
                int number = threads.size();
                run("chaos-client-" + number, () -> client(host, new Random(seed * 31 + number)));
            }
        }
        run("chaos-resolver", () -> resolver(new Random(seed * 31 - 1)));
    }

    private void run(String name, Runnable task) {
        Thread thread = new Thread(
                () -> {
                    try {
                        task.run();
                    } catch (LabException e) {
                        if (!stopped) {
                            ledger.violation("the test itself failed: " + e.getMessage());
                        }
                    } catch (RuntimeException e) {
                        e.printStackTrace(System.out);
                        ledger.violation("the test itself failed: " + e);
                    }
                },
                name);
        thread.setDaemon(true);
        threads.add(thread);
        thread.start();
    }

    /** Sets whether clients begin nothing new. */
    void quiet(boolean on) {
        quiet = on;
    }

    /** Waits until every request has its answer, while clients begin nothing new. */
    void awaitIdle(Duration limit) {
        Await.until("all requests have an answer", limit, () -> busy.get() == 0 && open.isEmpty() && !resolving);
    }

    /** Lets every request end that is under way. */
    void stop() {
        stopped = true;
        for (Thread thread : threads) {
            try {
                thread.join(TimeUnit.SECONDS.toMillis(30));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return;
            }
        }
    }

    private void client(FabricNode host, Random random) {
        while (!stopped) {
            if (quiet || !cluster.members().contains(host)) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
                continue;
            }
            busy.incrementAndGet();
            try {
                // Checked again, since it may have been set in between.
                if (!quiet) {
                    one(host, random);
                }
            } finally {
                busy.decrementAndGet();
            }
            LockSupport.parkNanos((long) (pauseNanos * 2 * random.nextDouble()));
        }
    }

    private void one(FabricNode host, Random random) {
        int dice = random.nextInt(100);
        TokenFact token = recentToken(random);
        NodeFact node = liveNode(random);
        if (token == null || (dice < 14 && mayMakeToken())) {
            create(host, random);
        } else if (dice < 46) {
            change(host, new JoinNode(name("n"), token, random.nextLong()), random);
        } else if (dice < 50) {
            change(host, new RevokeToken(name("r"), token), random);
        } else if (node != null && dice < 72) {
            change(host, new ChangeNode(name("x"), node, changeOf(random)), random);
        } else if (dice < 82) {
            lookAtToken(host, token);
        } else if (node != null && dice < 92) {
            lookAtNode(host, node);
        } else if (dice < 98) {
            echo(host, random);
        } else {
            lookAtStatus(host);
        }
    }

    private NodeLifecycleModel.Request changeOf(Random random) {
        int removals = liveNodes() > NODES_MANY ? 80 : 35;
        int dice = random.nextInt(100);
        if (dice < removals) {
            return NodeLifecycleModel.Request.REMOVE;
        }
        return random.nextBoolean() ? NodeLifecycleModel.Request.QUARANTINE : NodeLifecycleModel.Request.RELEASE;
    }

    private String name(String kind) {
        return kind + numbers.incrementAndGet();
    }

    private boolean mayMakeToken() {
        double share = Math.min(1, (System.nanoTime() - began) / (double) planned.toNanos());
        return tokensMade.get() < 50 + MAX_TOKENS * share;
    }

    private void create(FabricNode host, Random random) {
        tokensMade.incrementAndGet();
        boolean fixed = random.nextInt(4) == 0;
        String address = null;
        if (fixed) {
            int number = fixedMade.getAndIncrement() / FIXED_TOKENS_OF_ADDRESS;
            address = "10.7" + (2 + number / 62_500) + "." + number / 250 % 250 + "." + (1 + number % 250);
        }
        change(host, new CreateToken(name("t"), fixed ? 1 : 1 + random.nextInt(4), address), random);
    }

    private void change(FabricNode host, Intent intent, Random random) {
        long revision = ledger.newestRevision();
        long invoked = System.nanoTime();
        Told told = asker.until(host, intent.request(), random, PATIENCE);
        if (told instanceof Answer answer) {
            conclude(intent, invoked, answer);
        } else if (told instanceof Asker.Unknown) {
            ledger.unknown.increment();
            open.add(new Open(intent, invoked, revision));
        } else {
            ledger.undone.increment();
        }
    }

    private void conclude(Intent intent, long invoked, Answer answer) {
        long returned = System.nanoTime();
        (answer.ok() ? ledger.ok : ledger.refused).increment();
        outages.written();
        intent.answered(ledger, invoked, returned, answer);
        String essence = intent.essence(answer);
        if (!essence.isEmpty()) {
            ledger.answered(intent.request().key(), invoked, returned, essence);
        }
        boolean gone = essence.isEmpty();
        ledger.expected.add(
                new Expected(intent.auditName(), gone && !(intent instanceof JoinNode) ? null : outcome(answer, gone)));
        remember(intent, answer);
    }

    private static String outcome(Answer answer, boolean gone) {
        return answer.ok() || gone ? "accepted" : answer.slug();
    }

    private void remember(Intent intent, Answer answer) {
        synchronized (echoes) {
            echoes.add(new Echo(intent));
            if (echoes.size() > ECHOES) {
                echoes.remove(0);
            }
        }
        if (intent instanceof CreateToken create && answer.ok()) {
            TokenFact fact = ledger.tokens.get(create.key());
            synchronized (recentTokens) {
                recentTokens.add(fact);
                if (recentTokens.size() > RECENT_TOKENS) {
                    recentTokens.remove(0);
                }
            }
        } else if (intent instanceof JoinNode join && answer.ok()) {
            NodeFact fact = ledger.nodes.get(join.key());
            synchronized (liveNodes) {
                liveNodes.add(fact);
            }
        } else if (intent instanceof ChangeNode change && change.ask() == NodeLifecycleModel.Request.REMOVE) {
            synchronized (liveNodes) {
                // Some nodes are kept here: then others ask about a node that has gone.
                if (answer.ok() ? change.node().id().hashCode() % 3 != 0 : true) {
                    liveNodes.remove(change.node());
                }
            }
        }
    }

    private @Nullable TokenFact recentToken(Random random) {
        synchronized (recentTokens) {
            return recentTokens.isEmpty() ? null : recentTokens.get(random.nextInt(recentTokens.size()));
        }
    }

    private @Nullable NodeFact liveNode(Random random) {
        synchronized (liveNodes) {
            return liveNodes.isEmpty() ? null : liveNodes.get(random.nextInt(liveNodes.size()));
        }
    }

    private int liveNodes() {
        synchronized (liveNodes) {
            return liveNodes.size();
        }
    }

    /** Repeats a request that was answered: the answer must be the same. */
    private void echo(FabricNode host, Random random) {
        Echo echo;
        synchronized (echoes) {
            if (echoes.isEmpty()) {
                return;
            }
            echo = echoes.get(random.nextInt(echoes.size()));
        }
        Request request = echo.intent().request();
        long invoked = System.nanoTime();
        if (asker.once(host, request) instanceof Answer answer) {
            String essence = echo.intent().essence(answer);
            if (!essence.isEmpty()) {
                ledger.echoes.increment();
                ledger.answered(request.key(), invoked, System.nanoTime(), essence);
            }
        }
    }

    /** Asks for a list of one object: a list says whether it is confirmed, an object that is shown alone does not. */
    private Told list(FabricNode host, String what, String id) {
        String before = id.substring(0, id.length() - 1);
        return asker.once(host, new Request("GET", "/v1/" + what + "?limit=1&after=" + before, "-", null));
    }

    private boolean isConfirmed(Answer answer) {
        ledger.reads.increment();
        if (!answer.ok() || answer.body().path("stale").asBoolean(false)) {
            ledger.staleReads.increment();
            return false;
        }
        return true;
    }

    private void lookAtToken(FabricNode host, TokenFact token) {
        long floor = ledger.newestRevision();
        long invoked = System.nanoTime();
        if (list(host, "tokens", token.id()) instanceof Answer answer && isConfirmed(answer)) {
            long returned = System.nanoTime();
            ledger.read(floor, answer.body().path("revision").asLong(0), "a list of tokens at " + host);
            tokenSeen(token, answer.body().path("items").path(0), invoked, returned);
        }
    }

    /** @param row the row of the token, or of another token if this one has none */
    void tokenSeen(TokenFact token, JsonNode row, long invoked, long returned) {
        boolean there = row.path("id").asString("").equals(token.id());
        JoinTokenModel.Response seen = there
                ? new JoinTokenModel.ReadResult(
                        row.path("used").asInt(-1), row.path("revoked").isString())
                : new JoinTokenModel.TokenNotFound();
        ledger.tokenHistories.add(
                token.key(), Operation.of("look", invoked, returned, new JoinTokenModel.Read(), seen));
    }

    private void lookAtNode(FabricNode host, NodeFact node) {
        long floor = ledger.newestRevision();
        long invoked = System.nanoTime();
        if (list(host, "nodes", node.id()) instanceof Answer answer && isConfirmed(answer)) {
            long returned = System.nanoTime();
            ledger.read(floor, answer.body().path("revision").asLong(0), "a list of nodes at " + host);
            nodeSeen(node, answer.body().path("items").path(0), invoked, returned);
        }
    }

    /** @param row the row of the node, or of another node if this one has none */
    void nodeSeen(NodeFact node, JsonNode row, long invoked, long returned) {
        NodeLifecycleModel.Response seen = NodeLifecycleModel.Response.NOT_FOUND;
        if (row.path("id").asString("").equals(node.id())) {
            boolean quarantined = row.path("status").asString("").equals("quarantined");
            seen = quarantined ? NodeLifecycleModel.Response.READ_QUARANTINED : NodeLifecycleModel.Response.READ_ACTIVE;
            String address = row.path("addresses").path(0).asString("");
            if (!address.equals(node.address())) {
                ledger.violation("node " + node.id() + " has " + address + " and was given " + node.address());
            }
        }
        ledger.nodeHistories.add(
                node.name(), Operation.of("look", invoked, returned, NodeLifecycleModel.Request.READ, seen));
    }

    private void lookAtStatus(FabricNode host) {
        long floor = ledger.newestRevision();
        if (asker.once(host, new Request("GET", "/v1/status", "-", null)) instanceof Answer answer
                && isConfirmed(answer)) {
            long revision = answer.body().path("revision").asLong(0);
            ledger.read(floor, revision, "the status of " + host);
            ledger.digest(host.name(), answer.body());
        }
    }

    private void resolver(Random random) {
        while (!stopped) {
            resolving = true;
            resolveSome(random);
            resolving = false;
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
        }
    }

    private void resolveSome(Random random) {
        int count = open.size();
        for (int i = 0; i < count && !stopped; i++) {
            resolve(random, RESOLVE_PATIENCE);
        }
    }

    private void resolve(Random random, Duration patience) {
        Open next = open.poll();
        if (next == null) {
            return;
        }
        if (ledger.newestRevision() - next.revision() > MEMORY) {
            ledger.indeterminate.increment();
            next.intent().indeterminate(ledger, next.invoked());
            return;
        }
        List<FabricNode> members = cluster.members();
        FabricNode host = members.get(random.nextInt(members.size()));
        if (asker.until(host, next.intent().request(), random, patience) instanceof Answer answer) {
            ledger.resolved.increment();
            conclude(next.intent(), next.invoked(), answer);
        } else {
            open.add(next);
        }
    }

    /** Asks until every request has an answer; after {@link #stop}, with managers that serve. */
    void resolveAll(Duration limit) {
        Random random = new Random(seed);
        long deadline = System.nanoTime() + limit.toNanos();
        while (!open.isEmpty() && System.nanoTime() < deadline) {
            resolve(random, RESOLVE_PATIENCE);
        }
        for (Open left = open.poll(); left != null; left = open.poll()) {
            ledger.indeterminate.increment();
            left.intent().indeterminate(ledger, left.invoked());
            ledger.violation("no answer although all managers serve: " + left.intent());
        }
    }

    /** Returns how many requests have no answer yet. */
    int openRequests() {
        return open.size();
    }
}
