// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.polylock.LockManager;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MongoUrlTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    mongodb://app:hunter2@127.0.0.1/?w=majority                              | must name the database
                    mongodb://app:hunter2@127.0.0.1/shop?collection=$cmd                     | name of the collection
                    mongodb://app:hunter2@127.0.0.1/shop?collection=system.users             | name of the collection
                    mongodb://app:hunter2@127.0.0.1/shop?retention=1                         | 'retention'
                    mongodb://app:hunter2@127.0.0.1/shop?Collection=jobs                     | spell the options
                    mongodb://app:hunter2@127.0.0.1/shop?colection=jobs                      | spell the options
                    mongodb://127.0.0.1/shop?tls=true;proxyPassword=hunter2;x                | not by
                    mongodb://app:hunter2@127.0.0.1/sh.op                                    | does not accept
                    mongodb://app:hunter2@127.0.0.1/shop?maxPoolSize=many                    | maxpoolsize
                    mongodb://app:hunter2@x@127.0.0.1/shop                                   | must be urlencoded
                    mongodb://app:hunter2/x@127.0.0.1/shop                                   | percent-encoded
                    mongodb://app@127.0.0.1/shop?authMechanism=GSSAPI&authMechanismProperties=hunter2 | check its options
                    mongodb+srv://app:hunter2@db.example.test:27017/shop                     | port
                    """)
    void invalidUrlIsRefusedWithoutItsPassword(String url, String reason) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> LockManager.open(url))
                .withMessageContaining(reason)
                .withMessageNotContaining("hunter2")
                .withNoCause();
    }
}
