// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.tck.RequestReader.Kind;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.HexFormat;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LockNameReaderTest {

    private final String uuid = UUID.randomUUID().toString();
    private final LockNameReader reader = new LockNameReader();

    @ParameterizedTest
    @ValueSource(strings = {"SET tck/%s x", "PUT /locks/tck%%2F%s HTTP/1.1", "{\"name\":\"tck\\/%s\"}"})
    void bytesWithTheNameOfALockAreWork(String request) throws IOException {
        assertThat(read(request.formatted(uuid).getBytes(ISO_8859_1))).isEqualTo(Kind.WORK);
        assertThat(read(request.formatted(uuid).getBytes(UTF_16LE))).isEqualTo(Kind.WORK);
    }

    @Test
    void aNameInPiecesIsWorkOnceAtItsEnd() throws IOException {
        assertThat(read(("SET tck/" + uuid.substring(0, 20)).getBytes(ISO_8859_1)))
                .isEqualTo(Kind.UPKEEP);
        assertThat(read(uuid.substring(20).getBytes(ISO_8859_1))).isEqualTo(Kind.WORK);
        assertThat(read(" x".getBytes(ISO_8859_1))).isEqualTo(Kind.UPKEEP);
    }

    @Test
    void aNameInHexadecimalDigitsIsWorkAlsoInPieces() throws IOException {
        byte[] name = ("tck/" + uuid).getBytes(ISO_8859_1);
        String upper = HexFormat.of().withUpperCase().formatHex(name);

        assertThat(read(("x'" + HexFormat.of().formatHex(name) + "'").getBytes(ISO_8859_1)))
                .isEqualTo(Kind.WORK);
        assertThat(read(("0x" + upper.substring(0, 79)).getBytes(ISO_8859_1))).isEqualTo(Kind.UPKEEP);
        assertThat(read(upper.substring(79).getBytes(ISO_8859_1))).isEqualTo(Kind.WORK);
    }

    @Test
    void anythingElseIsUpkeep() throws IOException {
        assertThat(read(("LOGIN " + uuid + " tck/me").getBytes(ISO_8859_1))).isEqualTo(Kind.UPKEEP);
        assertThat(read(new byte[0])).isEqualTo(Kind.END);
    }

    /** Returns the result of the reader, which must copy all bytes. */
    private Kind read(byte[] bytes) throws IOException {
        ByteArrayOutputStream copy = new ByteArrayOutputStream();
        Kind kind = reader.read(new ByteArrayInputStream(bytes), copy);
        assertThat(copy.toByteArray()).isEqualTo(bytes);
        return kind;
    }
}
