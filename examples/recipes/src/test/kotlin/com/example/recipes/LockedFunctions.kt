// SPDX-License-Identifier: Apache-2.0
package com.example.recipes

import io.polylock.LeaseLostException
import io.polylock.LockManager
import io.polylock.LockMode
import io.polylock.servers.testing.Eventually
import io.polylock.spring.CurrentLease
import io.polylock.spring.IfLocked
import io.polylock.spring.Locked
import io.polylock.spring.ReactiveLease
import java.io.IOException
import java.time.Duration
import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.CoroutineName
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.CoroutineStart
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.awaitCancellation
import kotlinx.coroutines.cancelAndJoin
import kotlinx.coroutines.currentCoroutineContext
import kotlinx.coroutines.delay
import kotlinx.coroutines.joinAll
import kotlinx.coroutines.launch
import kotlinx.coroutines.reactor.awaitSingle
import kotlinx.coroutines.runBlocking
import kotlinx.coroutines.withContext
import kotlinx.coroutines.withTimeout
import org.assertj.core.api.Assertions.assertThat
import org.assertj.core.api.Assertions.assertThatThrownBy
import org.junit.jupiter.api.DynamicTest
import org.springframework.boot.autoconfigure.EnableAutoConfiguration
import org.springframework.boot.builder.SpringApplicationBuilder
import org.springframework.context.annotation.ProxyType
import org.springframework.context.annotation.Proxyable
import org.springframework.core.io.DefaultResourceLoader

private val LIMIT = Duration.ofSeconds(20)

interface Orders {
    @Locked("orders", key = "#id")
    fun declared(id: Long = 7): String

    @Locked("orders", key = "#id")
    fun inherited(id: Long = 7): String = CurrentLease.get().lockName()

    @Locked("orders", key = "#id")
    suspend fun suspending(id: Long = 7): String = ReactiveLease.get().awaitSingle().lockName()

    suspend fun <T> locked(work: suspend () -> T): T

    @Locked("orders/7", mode = LockMode.READ)
    suspend fun <T> reading(work: suspend () -> T): T = work()

    @Locked("orders/7", ifLocked = IfLocked.SKIP)
    suspend fun skippable(): Int? = 1

    @Locked("orders/7", ifLocked = IfLocked.SKIP)
    suspend fun job(work: () -> Unit): Unit = work()
}

@EnableAutoConfiguration
open class Shop : Orders {
    override fun declared(id: Long): String = CurrentLease.get().lockName()

    @Locked("orders/7", waitFor = "20s", ttl = "3s")
    override suspend fun <T> locked(work: suspend () -> T): T = work()
}

open class SkipsWithoutNull {
    @Locked("a", ifLocked = IfLocked.SKIP)
    open suspend fun count(): Int = 1
}

interface Refunds {
    @Locked("orders", key = "#id")
    fun refund(id: Long = 7) {}

    fun wrongInInterface() = refund()
}

@Proxyable(ProxyType.TARGET_CLASS)
open class CallsItself : Refunds {
    open var self: CallsItself = this

    @Locked("orders", key = "#id")
    open fun pay(id: Long = 7) {}

    @Locked("orders", key = "#id")
    open suspend fun ship(id: Long = 7) {
        delay(1)
        pay(id)
    }

    open fun wrongWithDefault() = pay()

    open fun wrongInLambda(): () -> Unit = { pay(1) }

    open fun wrongByReference(): (Long) -> Unit = this::pay

    open suspend fun wrongAfterSuspension() {
        delay(1)
        ship()
        delay(1)
    }

    open suspend fun wrongInCoroutine() = withContext(Dispatchers.IO) { ship(1) }

    open suspend fun right(): (Long) -> Unit {
        self.pay()
        withContext(Dispatchers.IO) { self.ship() }
        self.ship()
        return self::pay
    }
}

/** The tests of @Locked on Kotlin functions, in one application. */
class LockedFunctions(private val property: String) : KotlinTests {
    private val application = start(Shop::class.java)
    private val orders = application.getBean(Orders::class.java)
    private val locks = application.getBean(LockManager::class.java)

    private fun start(vararg beans: Class<*>) =
        SpringApplicationBuilder(DefaultResourceLoader(javaClass.classLoader), *beans)
            .properties("polylock.url=memory:LockedFunctions", "spring.main.banner-mode=off", property)
            .run()

    override fun close() = application.close()

    private fun test(name: String, body: suspend CoroutineScope.() -> Unit) =
        DynamicTest.dynamicTest("$name ($property)") {
            runBlocking { withTimeout(LIMIT.toMillis(), body) }
            Eventually.until(LIMIT) { locks.holder("orders/7").isEmpty }
        }

    override fun tests() = listOf(
        test("functions of an interface lock, also with default arguments") {
            assertThat(listOf(orders.declared(), orders.inherited(), orders.suspending())).containsOnly("orders/7")
        },
        test("coroutines exclude each other") {
            var count = 0
            List(20) { launch(Dispatchers.Default) { orders.locked { count = count.also { delay(1) } + 1 } } }.joinAll()
            assertThat(count).isEqualTo(20)
        },
        test("a nested call uses the lock of its caller") {
            assertThat(orders.locked { withContext(Dispatchers.IO) { orders.suspending() } }).isEqualTo("orders/7")
        },
        test("a function reads beside another reader, and cannot write meanwhile") {
            locks.lock("orders/7").withMode(LockMode.READ).acquire(LIMIT).use {
                assertThat(orders.reading { ReactiveLease.get().awaitSingle().mode() }).isEqualTo(LockMode.READ)
                assertThat(runCatching { orders.reading { orders.suspending() } }.exceptionOrNull()).hasMessageContaining("mode = READ")
            }
        },
        test("a nested call has its own lease") {
            assertThat(orders.locked { orders.suspending(8) }).isEqualTo("orders/8")
        },
        test("the function has the context of its caller") {
            val name = withContext(CoroutineName("caller")) { orders.locked { currentCoroutineContext()[CoroutineName] } }
            assertThat(name?.name).isEqualTo("caller")
        },
        test("Unit, null and exceptions reach the caller") {
            var runs = 0
            assertThat(orders.job { runs++ }).isEqualTo(Unit)
            assertThat(runs).isEqualTo(1)
            assertThat(orders.locked<String?> { null }).isNull()
            assertThat(runCatching { orders.locked<Int> { throw IOException() } }.exceptionOrNull())
                .isInstanceOf(IOException::class.java)
        },
        test("SKIP returns null, and needs a nullable result") {
            locks.lock("orders/7").acquire(LIMIT).use {
                assertThat(orders.skippable()).isNull()
                orders.job { error("ran without its lock") }
            }
            assertThat(orders.skippable()).isEqualTo(1)
            assertThatThrownBy { start(Shop::class.java, SkipsWithoutNull::class.java) }.hasStackTraceContaining("nullable type")
        },
        test("calls within a class stop the start") {
            val failure = runCatching { start(Shop::class.java, CallsItself::class.java).close() }.exceptionOrNull()
            val calls = generateSequence(failure) { it.cause }.last().message.orEmpty().lines().drop(1)
            assertThat(calls.map { it.substringBefore('(').substringAfter('.') })
                .containsExactlyInAnyOrder(
                    "wrongInInterface", "wrongWithDefault", "wrongInLambda", "wrongByReference", "wrongAfterSuspension", "wrongInCoroutine",
                )
        },
        test("a cancellation ends the wait") {
            var runs = 0
            locks.lock("orders/7").acquire(LIMIT).use {
                launch(start = CoroutineStart.UNDISPATCHED) { orders.locked { runs++ } }.cancelAndJoin()
            }
            assertThat(orders.locked { runs }).isZero()
        },
        test("work keeps its lock after its caller is cancelled") {
            val (started, resumed) = List(2) { CompletableDeferred<Unit>() }
            val held = CompletableDeferred<Boolean>()
            val caller = launch(Dispatchers.Default) {
                orders.locked {
                    started.complete(Unit)
                    resumed.await()
                    held.complete(ReactiveLease.get().awaitSingle().isHeld)
                }
            }
            started.await()
            caller.cancelAndJoin()
            resumed.complete(Unit)
            assertThat(held.await()).isTrue()
        },
        test("a loss cancels the work") {
            val result = runCatching { orders.locked<Int> { locks.revoke("orders/7").let { awaitCancellation() } } }
            assertThat(result.exceptionOrNull()).isInstanceOf(LeaseLostException::class.java)
        },
    )
}
