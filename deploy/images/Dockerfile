# The images of WireGuard Fabric: a manager, an agent. ./build makes both; it puts what is copied here into one folder.
# In the end an image has only what is needed: a Java of the modules that the jars use, an archive of the classes that
# are loaded at a start, a few programs with their libraries. No package manager, no interpreter but a shell.

FROM debian:bookworm-slim AS jdk
# A layer that was not finished is made again, so nothing has to reach the disk file by file.
RUN echo force-unsafe-io >/etc/dpkg/dpkg.cfg.d/build \
  && apt-get update -q \
  && apt-get install -q -y --no-install-recommends openjdk-17-jdk-headless binutils unzip \
  && rm -rf /var/lib/apt/lists/*
# The tools of the JDK run for seconds here, which is too short for its better compiler. No image gets this.
ENV JAVA_TOOL_OPTIONS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"

FROM debian:bookworm-slim AS system
COPY newest-wireguard-go /build/
RUN echo force-unsafe-io >/etc/dpkg/dpkg.cfg.d/build \
  && apt-get update -q \
  && apt-get install -q -y --no-install-recommends \
    fping iproute2 nftables tini wireguard-go wireguard-tools zlib1g libstdc++6 \
  && /build/newest-wireguard-go \
  && rm -rf /var/lib/apt/lists/*
COPY collect /build/

# A start of a manager with all commands, and one of an agent alone, show which classes are loaded then.
FROM jdk AS classes
COPY kit /build/kit
RUN java -Xshare:off -XX:DumpLoadedClassList=/build/manager.list -cp '/build/kit/*' io.wgfabric.simulation.CdsTraining \
  /build/agent.list

FROM jdk AS manager-java
COPY runtime unsign Healthy.java /build/
COPY manager /opt/fabric
COPY --from=classes /build/manager.list /build/classes.list
# The health check is among the libraries, so that it starts from their archive.
RUN javac -d /build/health /build/Healthy.java && jar --create --file /opt/fabric/lib/health.jar -C /build/health . \
  && /build/runtime /opt/fabric

FROM jdk AS agent-java
COPY runtime unsign /build/
COPY agent /opt/fabric
COPY --from=classes /build/agent.list /build/classes.list
RUN /build/runtime /opt/fabric

FROM system AS manager-root
COPY --from=manager-java /opt/fabric /opt/fabric
COPY fabric start /opt/fabric/bin/
RUN /build/collect /root-of-image

FROM system AS agent-root
COPY --from=agent-java /opt/fabric /opt/fabric
COPY fabric start /opt/fabric/bin/
RUN /build/collect /root-of-image

FROM scratch AS manager
COPY --from=manager-root /root-of-image /
ENV PATH=/opt/fabric/bin:/usr/sbin:/usr/bin FABRIC_DATA=/var/lib/fabric/node FABRIC_USER=fabric
VOLUME /var/lib/fabric
EXPOSE 7443/tcp 7800/tcp 51820/udp 51821/udp 51822/udp
HEALTHCHECK --interval=30s --timeout=5s --start-period=30s \
  CMD ["/opt/fabric/java/bin/java", "@/opt/fabric/java.options", "-Xmx16m", "Healthy"]
ENTRYPOINT ["/usr/bin/tini", "--", "/opt/fabric/bin/start", "manager"]

FROM scratch AS agent
COPY --from=agent-root /root-of-image /
ENV PATH=/opt/fabric/bin:/usr/sbin:/usr/bin FABRIC_DATA=/var/lib/fabric/node FABRIC_USER=fabric
VOLUME /var/lib/fabric
EXPOSE 51820/udp 51821/udp 51822/udp
HEALTHCHECK --interval=30s --timeout=5s --start-period=30s \
  CMD ["/bin/sh", "-c", "test -n \"$(ip -o link show up dev \"${FABRIC_INTERFACE:-wgf0}\" 2>&1)\""]
ENTRYPOINT ["/usr/bin/tini", "--", "/opt/fabric/bin/start", "agent"]
