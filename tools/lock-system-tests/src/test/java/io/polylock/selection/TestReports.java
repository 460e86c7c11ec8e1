// SPDX-License-Identifier: Apache-2.0
package io.polylock.selection;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;
import org.xml.sax.SAXException;

/** The XML reports of Surefire and Failsafe from one step. */
final class TestReports {

    private static final int SLOWEST = 5;

    private final Set<List<String>> reported = new HashSet<>();
    private final Set<List<String>> executed = new HashSet<>();
    private final Map<String, Double> seconds = new HashMap<>();

    TestReports(List<Path> files) throws IOException {
        for (Path file : files) {
            try {
                add(DocumentBuilderFactory.newInstance()
                        .newDocumentBuilder()
                        .parse(file.toFile())
                        .getDocumentElement());
            } catch (ParserConfigurationException | SAXException e) {
                throw new IOException(file + " is no report of tests", e);
            }
        }
    }

    private void add(Element report) {
        String testClass = report.getAttribute("name").replaceFirst("\\$.*", "");
        seconds.merge(testClass.replaceFirst(".*\\.", ""), Double.valueOf(report.getAttribute("time")), Math::max);
        NodeList cases = report.getElementsByTagName("testcase");
        for (int i = 0; i < cases.getLength(); i++) {
            Element test = (Element) cases.item(i);
            List<String> method = List.of(testClass, test.getAttribute("name").split("\\W", 2)[0]);
            reported.add(method);
            if (test.getElementsByTagName("skipped").getLength() == 0) {
                executed.add(method);
            }
        }
    }

    /** Whether the test has a result, or has skipped itself. */
    boolean contain(TestMethod test) {
        return reported.contains(List.of(test.testClass(), test.name()));
    }

    boolean haveResultOf(TestMethod test) {
        return executed.contains(List.of(test.testClass(), test.name()));
    }

    String slowestClasses() {
        return seconds.entrySet().stream()
                .sorted(Map.Entry.<String, Double>comparingByValue().reversed())
                .limit(SLOWEST)
                .map(time -> time.getKey() + " " + Math.round(time.getValue()) + " s")
                .collect(Collectors.joining(", "));
    }
}
