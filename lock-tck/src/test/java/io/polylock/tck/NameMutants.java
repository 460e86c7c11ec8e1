// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static io.polylock.tck.Mutant.ofBackend;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.text.Normalizer;
import java.util.List;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.zip.CRC32;

/** Backends that give two names one key, because their store restricts its keys. */
final class NameMutants {

    private NameMutants() {}

    static List<Mutant> all() {
        return List.of(
                renaming("NA1", "replaces blanks by underscores", "INP-2", name -> name.replace(' ', '_')),
                renaming("NA2", "replaces slashes by dots", "INP-2", name -> name.replace('/', '.')),
                renaming(
                        "NA3",
                        "escapes blanks, but not the sign of the escape",
                        "INP-2",
                        name -> name.replace(" ", "%20")),
                renaming("NA4", "drops commas", "INP-2", name -> name.replace(",", "")),
                renaming("NA5", "joins repeated slashes", "INP-2", name -> name.replaceAll("/+", "/")),
                renaming("NA6", "normalises names", "INP-2", name -> Normalizer.normalize(name, Normalizer.Form.NFKC)),
                renaming("NA7", "uses the CRC-32 of a prefix and the name", "INP-5", name -> crc("locks:" + name)),
                renaming(
                        "NA8",
                        "uses the start of an MD5",
                        "INP-5",
                        name -> UUID.nameUUIDFromBytes(name.getBytes(UTF_8))
                                .toString()
                                .substring(0, 8)));
    }

    private static Mutant renaming(String id, String defect, String rule, UnaryOperator<String> key) {
        return ofBackend(
                id, defect, rule, (correct, _) -> new RenamingBackend(correct, name -> key.apply(name.value())));
    }

    private static String crc(String text) {
        CRC32 crc = new CRC32();
        crc.update(text.getBytes(UTF_8));
        return Long.toHexString(crc.getValue());
    }
}
