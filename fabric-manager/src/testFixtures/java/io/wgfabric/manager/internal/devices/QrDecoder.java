package io.wgfabric.manager.internal.devices;

import com.google.zxing.BinaryBitmap;
import com.google.zxing.DecodeHintType;
import com.google.zxing.RGBLuminanceSource;
import com.google.zxing.ReaderException;
import com.google.zxing.common.HybridBinarizer;
import com.google.zxing.qrcode.QRCodeReader;
import java.awt.image.BufferedImage;
import java.util.List;
import java.util.Map;

/**
 * Decodes QR codes with the ZXing library. The WireGuard Android app uses ZXing too, whereas a different library
 * encodes the codes.
 */
public final class QrDecoder {
    private static final int SCALE = 4;

    private QrDecoder() {}

    public static String decode(BufferedImage image) throws ReaderException {
        int width = image.getWidth();
        int height = image.getHeight();
        RGBLuminanceSource pixels =
                new RGBLuminanceSource(width, height, image.getRGB(0, 0, width, height, null, 0, width));
        return new QRCodeReader()
                .decode(new BinaryBitmap(new HybridBinarizer(pixels)), Map.of(DecodeHintType.PURE_BARCODE, true))
                .getText();
    }

    /** Decodes a QR code rendered for a terminal. */
    static String decode(String terminalOutput) throws ReaderException {
        List<String> lines =
                terminalOutput.replaceAll("\033\\[[0-9;]*m", "").lines().toList();
        BufferedImage image =
                new BufferedImage(SCALE * lines.get(0).length(), 2 * SCALE * lines.size(), BufferedImage.TYPE_INT_RGB);
        for (int y = 0; y < image.getHeight(); y++) {
            for (int x = 0; x < image.getWidth(); x++) {
                char cell = lines.get(y / SCALE / 2).charAt(x / SCALE);
                image.setRGB(x, y, cell == '█' || cell == (y / SCALE % 2 == 0 ? '▀' : '▄') ? 0 : 0xff_ffff);
            }
        }
        return decode(image);
    }
}
