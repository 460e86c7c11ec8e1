// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.LockManager;
import io.polylock.redlock.RedlockOptions.Tokens;
import io.polylock.spi.BackendUrl;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RedlockUrlTest {

    private static RedlockUrl parse(String text) {
        return RedlockUrl.parse(BackendUrl.parse(text));
    }

    @Test
    void hostsAreRedisServersThatShareAllOtherParts() {
        RedlockUrl url = parse("redlock://joe:p%40ss@a:1,b,[::1]:3/2?prefix=x&maxTtl=5000&tokens=unfenced");

        assertThat(url.nodes())
                .map(BackendUrl::toString)
                .containsExactly("redis://joe@a:1/2?…", "redis://joe@b/2?…", "redis://joe@[::1]:3/2?…");
        assertThat(url.nodes()).allSatisfy(node -> {
            assertThat(node.password()).contains("p@ss");
            assertThat(node.options()).containsOnlyKeys("prefix");
        });
        assertThat(url.options().maxTtl()).isEqualTo(Duration.ofSeconds(5));
        assertThat(url.options().tokens()).isEqualTo(Tokens.UNFENCED);
    }

    @Test
    void theNodesOfAUrlWithTlsUseTls() {
        assertThat(parse("redlocks://a,b,c").nodes())
                .map(BackendUrl::scheme)
                .containsExactly("rediss", "rediss", "rediss");
    }

    @Test
    void aListMayContainAllKindsOfUrls() {
        RedlockUrl url = parse("redlock:redis://a:1;jdbc:postgresql://h/db?x=y;memory:m;maxSkew=20;nodeDeadline=70");

        assertThat(url.nodes()).map(BackendUrl::scheme).containsExactly("redis", "jdbc", "memory");
        assertThat(url.options().maxSkew()).isEqualTo(Duration.ofMillis(20));
        assertThat(url.options().nodeDeadline()).isEqualTo(Duration.ofMillis(70));
    }

    @Test
    void theNodesOfAListMayHaveTheSameOptions() {
        RedlockUrl url = parse(
                "redlock:redis://a?prefix=x&pool=8;redis://b?prefix=x&pool=8;redis://c?prefix=x&pool=8;maxSkew=20");

        assertThat(url.nodes())
                .hasSize(3)
                .allSatisfy(node -> assertThat(node.options()).isEqualTo(Map.of("prefix", "x", "pool", "8")));
    }

    @Test
    void aNodeDoesNotWaitForReplicas() {
        assertThat(parse("redlock:redis://a?replicas=1; redis://b?replicas=1&prefix=x;VALKEYS://c?replicasWithin=5")
                        .nodes())
                .flatMap(node -> node.options().keySet())
                .containsExactly("prefix");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    redlock:memory:a;memory:b                 | 1, 3, 5 or 7
                    redlock:memory:a;;memory:b                | empty
                    redlock:memory:a;memory:b;memory:c;ttl=5  | one of the options
                    redlock:memory:a;maxTtl=5s                | milliseconds
                    redlock:memory:a;maxTtl=5                 | maxTtl must be
                    redlock:memory:a;tokens=many              | fenced or unfenced
                    redlock://a,b,c?pol=16                    | unknown option 'pol'
                    redlock://a,b                             | 1, 3, 5 or 7
                    redlock:memory:a;nothing://x;memory:c     | opens nothing URLs
                    """)
    void theMessageNamesTheMistake(String url, String why) {
        assertThatThrownBy(() -> LockManager.open(url))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(why);
    }

    @Test
    void messagesContainNoPassword() {
        assertThatThrownBy(() -> LockManager.open("redlock://:s3cret@a,b,c,d")).hasMessageNotContaining("s3cret");
        assertThatThrownBy(() -> LockManager.open("redlock:redis://:s3cret@a;redis://:s3cret@b"))
                .hasMessageNotContaining("s3cret");
        try (RedlockBackend backend =
                (RedlockBackend) new RedlockBackendFactory().open(BackendUrl.parse("redlock://:s3cret@a,b,c"))) {
            assertThat(backend.toString()).doesNotContain("s3cret").contains("redis://a");
        }
    }
}
