// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockTimeoutException;
import io.polylock.ManagerOptions;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class LockTimeoutExceptionTest {

    @Test
    void theMessageNamesTheHolderAndWhenItsTtlEnds() {
        assertThat(new LockTimeoutException(
                        "a", Duration.ofSeconds(5), Optional.of(Duration.ofSeconds(20)), Optional.of("web-7:41")))
                .hasMessage(
                        "lock 'a' was not free within 5.0 s; held by web-7:41; its TTL ends in 20.0 s unless renewed");
    }

    @Test
    void theMessageSaysThatThisProcessHoldsTheLock() {
        String label = ManagerOptions.DEFAULTS.label();
        assertThat(new LockTimeoutException("a", Duration.ofSeconds(5), Optional.empty(), Optional.of(label)))
                .hasMessage("lock 'a' was not free within 5.0 s; held by " + label + ", which is this process");
    }

    @Test
    void keepsItsValuesWhenItIsSerialized() throws Exception {
        LockTimeoutException known = serializeAndDeserialize(new LockTimeoutException(
                "a", Duration.ofSeconds(5), Optional.of(Duration.ofSeconds(20)), Optional.of("web-7:41")));
        assertThat(known.freeIn()).contains(Duration.ofSeconds(20));
        assertThat(known.holderLabel()).contains("web-7:41");
        LockTimeoutException unknown = serializeAndDeserialize(
                new LockTimeoutException("a", Duration.ofSeconds(5), Optional.empty(), Optional.empty()));
        assertThat(unknown.freeIn()).isEmpty();
        assertThat(unknown.holderLabel()).isEmpty();
    }

    private static LockTimeoutException serializeAndDeserialize(LockTimeoutException thrown) throws Exception {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ObjectOutputStream out = new ObjectOutputStream(bytes)) {
            out.writeObject(thrown);
        }
        try (ObjectInputStream in = new ObjectInputStream(new ByteArrayInputStream(bytes.toByteArray()))) {
            return (LockTimeoutException) in.readObject();
        }
    }
}
