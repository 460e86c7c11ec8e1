// SPDX-License-Identifier: Apache-2.0
package com.example.recipes

import io.polylock.Lease
import io.polylock.LockManager
import java.time.Duration
import java.util.concurrent.atomic.AtomicInteger
import kotlin.random.Random
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.delay
import kotlinx.coroutines.launch
import kotlinx.coroutines.runBlocking
import kotlinx.coroutines.yield

private val WAIT = Duration.ofSeconds(20)

class Recipes : KotlinRecipes {

    override fun blockingCallsHoldTheLock(locks: LockManager): Boolean {
        val lock = locks.lock("orders/42")
        val receipt: String? = lock.call(Duration.ofSeconds(5)) { lease -> transfer(lease) }
        return receipt == null && locks.holder("orders/42").isEmpty
    }

    override fun runWithoutAWaitHoldsTheLock(locks: LockManager): Boolean =
        locks.lock("orders/44").run { locks.holder(name()).isPresent }

    private fun transfer(lease: Lease): String? = if (lease.isHeld) null else "not held"

    override fun aCoroutineHoldsTheLock(locks: LockManager): Boolean = runBlocking {
        val lock = locks.lock("orders/43")
        val held = lock.withLock(WAIT) { lease ->
            delay(20)
            lease.isHeld && locks.holder("orders/43").isPresent
        }
        val free = locks.holder("orders/43").isEmpty
        val failure = runCatching { lock.withLock<String>(WAIT) { throw IllegalStateException("no paper") } }
        val nothing: String? = lock.withLock(WAIT) { null }
        held && free && nothing == null &&
            failure.exceptionOrNull()?.message == "no paper" &&
            locks.holder("orders/43").isEmpty
    }

    override fun cancelAtRandomMoments(locks: LockManager, coroutines: Int): Int {
        val nanosOfACall = nanosOfACall(locks)
        val completed = AtomicInteger()
        runBlocking(Dispatchers.Default) {
            repeat(coroutines) { number ->
                val coroutine = launch {
                    locks.lock("jobs/${number % 10}").withLock(WAIT) { yield() }
                    completed.incrementAndGet()
                }
                spin(Random.nextLong(2 * nanosOfACall))
                coroutine.cancel()
            }
        }
        return completed.get()
    }

    /** The average, so that random moments fall into every part of a call on every machine. */
    private fun nanosOfACall(locks: LockManager): Long = runBlocking(Dispatchers.Default) {
        val start = System.nanoTime()
        repeat(500) { locks.lock("jobs/0").withLock(WAIT) { yield() } }
        (System.nanoTime() - start) / 500
    }

    private fun spin(nanos: Long) {
        val start = System.nanoTime()
        while (System.nanoTime() - start < nanos) {
            Thread.onSpinWait()
        }
    }
}
