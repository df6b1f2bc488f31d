package io.wgfabric.scale.report;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

class HtmlTablePageTest {
    private final String page = HtmlTablePage.render(
            "joins",
            "2 cores",
            List.of(List.of(
                    List.of("<system>", "per second"), List.of("ours", "1,500.5"), List.of("3 others", "150.05"))));

    @Test
    void scalesBarsRelativeToLargestValue() {
        assertTrue(page.contains("width:100.0%"), page);
        assertTrue(page.contains("width:10.0%"), page);
    }

    @Test
    void escapesTextAndDrawsNoBarsForRowLabels() {
        assertFalse(page.contains("<system>"), page);
        assertFalse(page.contains("width:300"), page);
        assertTrue(page.split("class=\"bar\"", -1).length == 3, page);
    }
}
