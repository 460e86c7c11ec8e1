// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.polylock.redisson.RedissonLockBackendFactory;
import io.polylock.spi.BackendUrl;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RedissonConfigFileTest {

    private static final String GOOD =
            "singleServerConfig:\n  address: \"redis://127.0.0.1:1\"\n  password: \"s3cr\u00e9t\"\n";

    @TempDir
    private Path directory;

    private Path file(String text, Charset charset) throws IOException {
        return Files.write(directory.resolve("redisson.yaml"), text.getBytes(charset));
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16", "UTF-16LE", "UTF-16BE", "ISO-8859-1"})
    void aFileIsReadInEachSupportedEncoding(String charset) throws IOException {
        assertThat(RedissonConfigFile.read(file(GOOD, Charset.forName(charset)).toFile())
                        .toYAML())
                .contains("s3cr\u00e9t");
        assertThat(RedissonConfigFile.read(
                                file("\ufeff" + GOOD, Charset.forName("UTF-8")).toFile())
                        .isSingleConfig())
                .isTrue();
    }

    /** If the whole file were read as ISO-8859-1, the password would be wrong. */
    @ParameterizedTest
    @ValueSource(strings = {"\u00e9", "\u00a3"})
    void aFileWithTwoEncodingsIsRefused(String inPassword) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        bytes.write(("password: s3cr" + inPassword + "t\n").getBytes(StandardCharsets.UTF_8));
        bytes.write("# caf\u00e9\n".getBytes(StandardCharsets.ISO_8859_1));
        Path file = Files.write(directory.resolve("redisson.yaml"), bytes.toByteArray());
        assertThatIllegalArgumentException()
                .isThrownBy(() -> RedissonConfigFile.read(file.toFile()))
                .withMessageEndingWith("it is neither UTF-8 nor UTF-16");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "codec: !<org.redisson.codec.FstCodec> {}",
                "codec: !<org.redisson.codec.MarshallingCodec> {}",
                "codec: !<org.redisson.codec.FstCodec> {}\n  # a comment\n  \nthreads: 4",
                "codec: !<org.redisson.codec.FstCodec> {}\r\n\r\n  # a comment\r\nthreads: 4",
                "codec:\n\n  # a comment\n  !<org.redisson.client.codec.StringCodec> {}",
                "codec: !<org.redisson.codec.JsonJacksonCodec> {}"
            })
    void aCodecThatDoesNotExistAnyMoreIsIgnored(String codec) throws IOException {
        assertThat(RedissonConfigFile.read(file(GOOD + codec + "\n", StandardCharsets.UTF_8)
                                .toFile())
                        .isSingleConfig())
                .isTrue();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            ignoreLeadingAndTrailingWhitespace = false,
            value = {
                "\\tpassword: s3cret|line 4 is indented with a tab",
                "~~password: s3cret|line 4 has a non-breaking space",
                "  password:~s3cret|line 4 has a non-breaking space",
                "  pingTimeout: 1500|line 4 has a setting that this version of Redisson does not know; its successor is pingConnectionInterval",
                "  databse: 3|line 4 has a setting that this version of Redisson does not know",
                "  s3cret: 1|line 4 has a setting that this version of Redisson does not know",
                "redissonReferenceEnabled: true|line 4 has a setting that this version of Redisson does not know; its successor is referenceEnabled",
                "  timeout: s3cret|line 4 has a text in place of a number",
                "password: *s3cret|line 4 is not valid YAML",
                "password: !s3cret x|line 4 is not valid YAML",
                "# a:~comment\\npassword: *s3cret|line 5 is not valid YAML",
                "nameMapper: !<s3cret.Mapper> {}|line 4 names a class that is not on the class path"
            })
    void theMessageHasTheLineOfAMistakeAndDoesNotQuoteIt(String line, String why) throws IOException {
        assertRefused(GOOD + line.translateEscapes().replace("~", "\u00a0") + "\n", why);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "singleServerConfig:\n  address: \"redis://:s3cr/x@host:6379\"",
                "singleServerConfig:\n  address: \"redis://user:12/s3cr@host:6379\"",
                "singleServerConfig:\n  address: \"redis://:%s3cr@host:6379\"",
                "sentinelServersConfig:\n  masterName: m\n  sentinelAddresses: [\"redis://:s3cr/x@host:6379\"]",
                "clusterServersConfig:\n  nodeAddresses: [\"redis://a:1\", \"redis://:s3cr/x@host:6379\"]",
                "replicatedServersConfig:\n  nodeAddresses: [\"redis://:s3cr/x@host:6379\"]",
                "masterSlaveServersConfig:\n  masterAddress: \"redis://a:1\"\n  slaveAddresses: [\"redis://:s3cr/x@host:6379\"]"
            })
    void theMessageDoesNotQuoteAnInvalidAddress(String text) throws IOException {
        assertRefused(text, "an address is not redis://host:port");
    }

    private void assertRefused(String yaml, String why) throws IOException {
        Path file = file(yaml, StandardCharsets.UTF_8);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> RedissonConfigFile.read(file.toFile()))
                .withMessageStartingWith("Redisson cannot read its configuration at " + file + ": " + why)
                .withNoCause()
                .satisfies(failure -> {
                    StringWriter text = new StringWriter();
                    failure.printStackTrace(new PrintWriter(text, true));
                    assertThat(text.toString()).doesNotContain("s3cr");
                });
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "\n \n", "# nothing\n", "---\n", "codec: !<org.redisson.codec.FstCodec> {}\n"})
    void theMessageRecognisesAnEmptyFile(String text) throws IOException {
        Path file = file(text, StandardCharsets.UTF_8);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> RedissonConfigFile.read(file.toFile()))
                .withMessageEndingWith("the file is empty");
    }

    /** Otherwise the server would refuse every connection, and Redisson would report only a timeout. */
    @Test
    void anInvalidClientNameIsRefusedBeforeTheFirstRequest() throws IOException {
        Path file = file(GOOD + "  clientName: \"b\u00fcro\"\n", StandardCharsets.UTF_8);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new RedissonLockBackendFactory().open(BackendUrl.parse("redisson:" + file)))
                .withMessageStartingWith("the clientName of a Redisson client must be visible ASCII characters");
    }
}
