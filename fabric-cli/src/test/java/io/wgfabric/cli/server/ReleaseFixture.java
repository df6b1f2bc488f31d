package io.wgfabric.cli.server;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.core.internal.cluster.Backup;
import io.wgfabric.manager.internal.recovery.BackupRestorer;
import io.wgfabric.manager.internal.server.ManagerDependencies;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.manager.internal.storage.PassphraseProvider;
import io.wgfabric.manager.internal.storage.SealingKeyFile;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.SecretCipher;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/** An unpacked copy of what a released build has stored. {@code compatibility/releases/write-fixture} lists the files. */
record ReleaseFixture(Path directory) {
    static ReleaseFixture unpack(int format, Path parent) throws IOException {
        Path directory = parent.resolve("format-" + format);
        try (FileSystem archive =
                        FileSystems.newFileSystem(Path.of("../compatibility/releases/format-" + format + ".zip"));
                Stream<Path> entries = Files.walk(archive.getPath(""))) {
            for (Path entry : entries.toList()) {
                Path copy = Files.copy(entry, directory.resolve(entry.toString()));
                Files.setPosixFilePermissions(
                        copy, PosixFilePermissions.fromString(Files.isDirectory(copy) ? "rwx------" : "rw-------"));
            }
        }
        return new ReleaseFixture(directory);
    }

    Path file(String name) {
        return directory.resolve(name);
    }

    JsonNode json(String name) throws IOException {
        return Json.mapper().readTree(Files.readAllBytes(file(name)));
    }

    Backup backup() throws IOException {
        return Backup.parse(Files.readAllBytes(file("fabric.backup")));
    }

    Backup.Contents openBackup() throws IOException {
        return backup().open(sealer());
    }

    BackupRestorer restorer() throws IOException {
        return BackupRestorer.verify(
                Files.readAllBytes(file("fabric.backup")), file("manager/sealing.key"), PassphraseProvider.NONE);
    }

    /** Returns a clock that starts when the fixture was written, so that its certificates and tokens never expire. */
    InstantSource clock() throws IOException {
        Instant start = backup().header().created().plusSeconds(10);
        return InstantSource.offset(InstantSource.system(), Duration.between(Instant.now(), start));
    }

    ManagerDependencies environment() throws IOException {
        return TestCluster.environment().withClock(clock());
    }

    /** Returns the hash of each file, by its path. */
    Map<Path, Bytes> hashes() throws IOException {
        Map<Path, Bytes> hashes = new TreeMap<>();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                hashes.put(file, Bytes.sha256(Files.readAllBytes(file)));
            }
        }
        return hashes;
    }

    /** Returns the state in the backup as the release has encoded it. */
    JsonNode decryptBackup() throws IOException {
        ByteBuffer file =
                ByteBuffer.wrap(Files.readAllBytes(file("fabric.backup"))).position("WGFBACKUP".length() + 1);
        String header = new String(readSection(file), StandardCharsets.UTF_8);
        return Json.mapper().readTree(sealer().derive("backup").unseal(header, Bytes.of(readSection(file))));
    }

    private static byte[] readSection(ByteBuffer file) {
        byte[] section = new byte[file.getInt()];
        file.get(section);
        return section;
    }

    private SecretCipher sealer() throws IOException {
        return new SecretCipher(SealingKeyFile.open(file("manager/sealing.key"), PassphraseProvider.NONE)
                .sealingKey());
    }
}
