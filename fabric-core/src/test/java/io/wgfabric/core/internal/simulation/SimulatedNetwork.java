package io.wgfabric.core.internal.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** A network that delays, reorders, drops and duplicates messages. A message is the action that its receiver runs. */
final class SimulatedNetwork {
    private final List<Runnable> inFlight = new ArrayList<>();
    private final SplittableRandom random;

    /** One in this many messages is dropped, and about as many are duplicated. */
    private final int faultOneIn;

    SimulatedNetwork(SplittableRandom random) {
        this.random = random;
        faultOneIn = 4 + random.nextInt(30);
    }

    void send(Runnable message) {
        inFlight.add(message);
    }

    /** Delivers or drops one message, if any is in flight. A duplicate stays in flight. */
    void deliverRandomMessage() {
        if (inFlight.isEmpty()) {
            return;
        }
        int index = random.nextInt(inFlight.size());
        Runnable message = random.nextInt(faultOneIn) == 0 ? inFlight.get(index) : inFlight.remove(index);
        if (random.nextInt(faultOneIn) != 0) {
            message.run();
        }
    }

    /** Delivers all messages without faults, including those that their receivers send. */
    void deliverAll() {
        while (!inFlight.isEmpty()) {
            inFlight.remove(0).run();
        }
    }
}
