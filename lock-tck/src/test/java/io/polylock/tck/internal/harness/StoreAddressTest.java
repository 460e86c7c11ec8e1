// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.harness;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class StoreAddressTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            redis://localhost                        | localhost:6379    | redis://127.0.0.1:9
            REDIS://:a%40b@10.0.0.1:7000/2?pool=4    | 10.0.0.1:7000     | REDIS://:a%40b@127.0.0.1:9/2?pool=4
            valkey://[::1]:6380                      | [::1]:6380        | valkey://127.0.0.1:9
            jdbc:postgresql://db/locks?user=a        | db:5432           | jdbc:postgresql://127.0.0.1:9/locks?user=a
            jdbc:sqlserver://db:1433;encrypt=false   | db:1433           | jdbc:sqlserver://127.0.0.1:9;encrypt=false
            mongodb://db/a?directConnection=true     | db:27017          | mongodb://127.0.0.1:9/a?directConnection=true
            foo://joe:hush@store:4000                | store:4000        | foo://joe:hush@127.0.0.1:9
            """)
    void aProxyStandsInForASingleServer(String url, String address, String proxied) {
        StoreAddress found = StoreAddress.in(url).orElseThrow();

        assertThat(found).hasToString(address);
        assertThat(found.urlAt(9)).isEqualTo(proxied);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "memory:x",
                "foo://store",
                "file:///var/lib/locks",
                "jdbc:postgresql:locks",
                "jdbc:postgresql://a:5432,b:5432/locks",
                "mongodb://a:27017/locks",
                "mongodb://a:27017/locks?directConnection=false",
                "mongodb+srv://a.example/locks",
                "redis+cluster://a:6379",
                "redis+sentinel://a:26379/main",
                "redlock://a:1,b:1,c:1",
                "redlock:redis://a:1/0,redis://b:1/0,redis://c:1/0"
            })
    void anythingElseHasNoSingleAddress(String url) {
        assertThat(StoreAddress.in(url)).isEmpty();
    }
}
