# Manager and agent images. Run ./build, which assembles the build context and builds both.
# The images contain only a jlink runtime, the jars, a class data sharing (CDS) archive, and a few programs with their
# libraries. They have no package manager, and no interpreter other than a shell. If the context has the native
# executable, it replaces the runtime, the jars and the archive in the agent image.

FROM debian:trixie-slim AS jdk
# Skip dpkg's fsync calls: an interrupted layer is rebuilt anyway.
RUN echo force-unsafe-io >/etc/dpkg/dpkg.cfg.d/build \
  && apt-get update -q \
  && apt-get install -q -y --no-install-recommends openjdk-25-jdk-headless binutils unzip \
  && rm -rf /var/lib/apt/lists/*
# The JDK tools exit too soon to benefit from the C2 compiler. This does not affect the final images.
ENV JAVA_TOOL_OPTIONS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"

# Later versions of wireguard-go mishandle IPv6 and secondary addresses; see docs/reference/requirements.md.
FROM debian:bookworm-slim AS wireguard-go-2022
RUN apt-get update -q && apt-get install -q -y --no-install-recommends wireguard-go

FROM debian:trixie-slim AS system
COPY --from=wireguard-go-2022 /usr/bin/wireguard-go /usr/local/bin/wireguard-go-2022
RUN echo force-unsafe-io >/etc/dpkg/dpkg.cfg.d/build \
  && apt-get update -q \
  && apt-get install -q -y --no-install-recommends \
    conntrack fping iproute2 nftables tini wireguard-go wireguard-tools zlib1g libstdc++6 \
  && rm -rf /var/lib/apt/lists/*
COPY collect /build/

# A training run records the classes that a manager with the CLI, and an agent, load at startup.
FROM jdk AS classes
COPY manager/lib /build/lib
RUN java -Xshare:off -XX:DumpLoadedClassList=/build/manager.list -cp '/build/lib/*' io.wgfabric.cli.cds.CdsTrainingRun \
  /build/agent.list

FROM jdk AS manager-java
COPY runtime unsign ContainerHealthCheck.java /build/
COPY manager /opt/fabric
COPY --from=classes /build/manager.list /build/classes.list
# Put the health check in lib/ so that it uses the CDS archive.
RUN javac -proc:none -cp '/opt/fabric/lib/*' -d /build/health /build/ContainerHealthCheck.java \
  && jar --create --file /opt/fabric/lib/health.jar -C /build/health . \
  && /build/runtime /opt/fabric

FROM jdk AS agent-java
COPY runtime unsign /build/
COPY agent /opt/fabric
COPY --from=classes /build/agent.list /build/classes.list
RUN [ -e /opt/fabric/fabric-native ] || /build/runtime /opt/fabric

FROM system AS manager-root
COPY --from=manager-java /opt/fabric /opt/fabric
COPY fabric health start /opt/fabric/bin/
RUN /build/collect /root-of-image

FROM system AS agent-root
COPY --from=agent-java /opt/fabric /opt/fabric
COPY fabric health start /opt/fabric/bin/
RUN /build/collect /root-of-image

FROM scratch AS manager
COPY --from=manager-root /root-of-image /
ENV PATH=/opt/fabric/bin:/usr/sbin:/usr/bin FABRIC_DATA=/var/lib/fabric/node FABRIC_USER=fabric FABRIC_HEALTH_FILE=/dev/shm/fabric-health
VOLUME /var/lib/fabric
EXPOSE 7443/tcp 7443/udp 7800/tcp 51820/udp 51821/udp 51822/udp
HEALTHCHECK --interval=30s --timeout=15s --start-period=30s CMD ["health", "manager"]
ENTRYPOINT ["/usr/bin/tini", "--", "/opt/fabric/bin/start", "manager"]

FROM scratch AS agent
COPY --from=agent-root /root-of-image /
ENV PATH=/opt/fabric/bin:/usr/sbin:/usr/bin FABRIC_DATA=/var/lib/fabric/node FABRIC_USER=fabric FABRIC_HEALTH_FILE=/dev/shm/fabric-health
VOLUME /var/lib/fabric
EXPOSE 51820/udp 51821/udp 51822/udp
HEALTHCHECK --interval=10s --timeout=5s --start-period=30s CMD ["health", "ready"]
ENTRYPOINT ["/usr/bin/tini", "--", "/opt/fabric/bin/start", "agent"]
