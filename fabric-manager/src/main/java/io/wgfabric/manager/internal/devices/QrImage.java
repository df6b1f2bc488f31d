package io.wgfabric.manager.internal.devices;

import io.nayuki.qrcodegen.QrCode;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** A QR code image (ISO/IEC 18004). It is always dark on light, regardless of the surrounding colors. Immutable. */
public final class QrImage {
    /** The capacity of QR code version 20 at error correction level L. Cameras often fail to scan denser codes. */
    public static final int MAX_BYTES = 858;

    /** Width of the quiet zone that the standard requires, in modules. */
    private static final int MARGIN = 4;

    private static final int PIXELS_PER_MODULE = 4;

    private final QrCode code;

    private QrImage(QrCode code) {
        this.code = code;
    }

    /** Encodes the text as a QR code, or returns empty if it exceeds {@link #MAX_BYTES}. */
    public static Optional<QrImage> of(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        return bytes.length > MAX_BYTES
                ? Optional.empty()
                : Optional.of(new QrImage(QrCode.encodeBinary(bytes, QrCode.Ecc.LOW)));
    }

    /** Renders the QR code as text for a terminal. Each character shows two QR modules (squares). */
    public String text() {
        StringBuilder text = new StringBuilder();
        for (int y = -MARGIN; y < code.size + MARGIN; y += 2) {
            text.append("\033[30;107m");
            for (int x = -MARGIN; x < code.size + MARGIN; x++) {
                text.append(" ▀▄█".charAt((code.getModule(x, y) ? 1 : 0) + (code.getModule(x, y + 1) ? 2 : 0)));
            }
            text.append("\033[0m\n");
        }
        return text.toString();
    }

    public String svg() {
        StringBuilder path = new StringBuilder();
        for (int y = 0; y < code.size; y++) {
            for (int x = 0; x < code.size; x++) {
                if (code.getModule(x, y)) {
                    path.append("M" + (x + MARGIN) + " " + (y + MARGIN) + "h1v1h-1z");
                }
            }
        }
        int side = code.size + 2 * MARGIN;
        return """
                <svg xmlns="http://www.w3.org/2000/svg" width="%1$s" height="%1$s" viewBox="0 0 %2$s %2$s" \
                shape-rendering="crispEdges"><path d="M0 0h%2$sv%2$sH0z" fill="#fff"/><path d="%3$s"/></svg>""".formatted(PIXELS_PER_MODULE * side, side, path);
    }
}
