// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.servers.MongoServer;
import io.polylock.servers.testing.Eventually;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.mongodb.autoconfigure.DataMongoAutoConfiguration;
import org.springframework.boot.data.mongodb.autoconfigure.DataMongoReactiveAutoConfiguration;
import org.springframework.boot.mongodb.autoconfigure.MongoAutoConfiguration;
import org.springframework.boot.mongodb.autoconfigure.MongoReactiveAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.MongoTransactionManager;
import org.springframework.data.mongodb.ReactiveMongoDatabaseFactory;
import org.springframework.data.mongodb.ReactiveMongoTransactionManager;
import org.springframework.data.mongodb.core.MongoTemplate;
import org.springframework.data.mongodb.core.ReactiveMongoTemplate;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** {@link Locked} methods with the transactions of Spring Data MongoDB, and locks in the same database. */
@Tag("mongodb")
class MongoTransactionTest {

    private static final Duration LIMIT = Duration.ofSeconds(30);

    private static MongoServer server;
    private static MongoClient observer;
    private static LockManager elsewhere;

    private final String id = UUID.randomUUID().toString();

    @BeforeAll
    static void start() {
        server = MongoServer.start();
        observer = MongoClients.create(server.url());
        observer.getDatabase("polylock").createCollection("orders");
        elsewhere = LockManager.open(server.url(), ManagerOptions.DEFAULTS.withAnswerWithin(LIMIT));
    }

    @AfterAll
    static void stop() {
        elsewhere.close();
        observer.close();
        server.close();
    }

    @EnableTransactionManagement
    static class Blocking {
        @Bean
        MongoTransactionManager transactions(MongoDatabaseFactory factory) {
            return new MongoTransactionManager(factory);
        }
    }

    @EnableTransactionManagement
    static class Reactive {
        @Bean
        ReactiveMongoTransactionManager transactions(ReactiveMongoDatabaseFactory factory) {
            return new ReactiveMongoTransactionManager(factory);
        }
    }

    static class Orders {
        @Locked(value = "orders", key = "#id")
        @Transactional
        public void change(String id, Runnable work) {
            work.run();
        }

        @Locked(value = "orders", key = "#id")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void changeAlone(String id, Runnable work) {
            work.run();
        }

        @Locked(value = "orders", key = "#id")
        @Transactional
        public Mono<?> changeLater(String id, Mono<?> work) {
            return work;
        }
    }

    private record Shop(Orders orders, MongoTemplate template, TransactionTemplate transactions) {

        void inTransaction(Runnable work) {
            transactions.executeWithoutResult(status -> work.run());
        }

        void insert(String id) {
            template.insert(new Document("_id", id), "orders");
        }

        boolean sees(String id) {
            return template.findById(id, Document.class, "orders") != null;
        }
    }

    private static ApplicationContextRunner application() {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(PolylockAutoConfiguration.class))
                .withConfiguration(AutoConfigurations.of(MongoAutoConfiguration.class))
                .withConfiguration(AutoConfigurations.of(DataMongoAutoConfiguration.class))
                .withBean(Orders.class)
                .withPropertyValues(
                        "spring.mongodb.uri=" + server.url(), "polylock.answer-within=20s", "polylock.wait-for=30s");
    }

    private static void inShop(Consumer<Shop> test) {
        application()
                .withUserConfiguration(Blocking.class)
                .run(context -> test.accept(new Shop(
                        context.getBean(Orders.class),
                        context.getBean(MongoTemplate.class),
                        new TransactionTemplate(context.getBean(MongoTransactionManager.class)))));
    }

    @Test
    void keepsTheLockUntilTheTransactionOfTheMethodOrOfItsCallerHasCommitted() {
        inShop(shop -> {
            List<String> states = new ArrayList<>();
            shop.orders().change(id, () -> insertAndWatch(shop, states));
            states.add(state());
            assertThat(states).containsExactly("held, empty", "held, written", "free, written");

            states.clear();
            orders().deleteOne(new Document("_id", id));
            shop.inTransaction(() -> {
                shop.orders().change(id, () -> insertAndWatch(shop, states));
                states.add(state());
            });
            states.add(state());
            assertThat(states).containsExactly("held, empty", "held, empty", "held, written", "free, written");
        });
    }

    private void insertAndWatch(Shop shop, List<String> states) {
        shop.insert(id);
        states.add(state());
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void afterCommit() {
                states.add(state());
            }
        });
    }

    @Test
    void aRollbackReleasesTheLockAndDoesNotUndoTheGrant() {
        inShop(shop -> {
            List<Long> tokens = new ArrayList<>();
            Runnable failing = () -> shop.orders().change(id, () -> {
                shop.insert(id);
                tokens.add(CurrentLease.get().fencingToken().orElseThrow());
                throw new ArithmeticException();
            });
            assertThatExceptionOfType(ArithmeticException.class).isThrownBy(failing::run);
            assertThat(state()).isEqualTo("free, empty");

            shop.transactions().executeWithoutResult(status -> {
                assertThatExceptionOfType(ArithmeticException.class).isThrownBy(failing::run);
                assertThat(state()).isEqualTo("held, empty");
                status.setRollbackOnly();
            });
            assertThat(state()).isEqualTo("free, empty");
            assertThat(observer.getDatabase("polylock")
                            .getCollection("polylock")
                            .find(new Document("_id", lock())))
                    .singleElement()
                    .satisfies(stored -> assertThat(stored.getLong("token")).isEqualTo(tokens.get(1)));
        });
    }

    @Test
    void aLostLeasePreventsTheCommit() {
        application()
                .withUserConfiguration(Blocking.class)
                .withPropertyValues("polylock.ttl=3s")
                .run(context -> {
                    List<Lease> leases = new ArrayList<>();
                    Consumer<Runnable> write =
                            end -> context.getBean(Orders.class).change(id, () -> {
                                context.getBean(MongoTemplate.class).insert(new Document("_id", id), "orders");
                                leases.add(0, CurrentLease.get());
                                end.run();
                            });
                    Runnable lose = () -> {
                        var _ = elsewhere.revoke(lock());
                        Eventually.until(LIMIT, () -> !leases.get(0).isHeld());
                    };
                    TransactionTemplate caller =
                            new TransactionTemplate(context.getBean(MongoTransactionManager.class));

                    assertThatExceptionOfType(LeaseLostException.class).isThrownBy(() -> write.accept(lose));
                    assertThat(state()).isEqualTo("free, empty");
                    assertThatExceptionOfType(LeaseLostException.class)
                            .isThrownBy(() -> caller.executeWithoutResult(status -> {
                                write.accept(() -> {});
                                lose.run();
                            }));
                    assertThat(state()).isEqualTo("free, empty");
                });
    }

    /** MongoDB reports a conflict only if the transaction writes the very document that has changed. */
    @Test
    void refusesASnapshotThatHidesTheWriteOfThePreviousHolder() {
        inShop(shop -> shop.inTransaction(() -> {
            assertThat(shop.sees("another order")).isFalse();
            orders().insertOne(new Document("_id", id));
            assertThat(shop.sees(id)).isFalse();

            assertThatIllegalStateException()
                    .isThrownBy(() -> shop.orders().change(id, () -> shop.insert(id + " again")))
                    .withMessageContainingAll(
                            "Orders.change", "put all @Locked annotations on the method that begins the transaction");
        }));

        assertThat(orders().countDocuments(new Document("_id", id + " again"))).isZero();
    }

    @Test
    void aLockThatTheStoreHasForgottenPreventsTheCommit() {
        inShop(shop -> assertThatExceptionOfType(LeaseLostException.class)
                .isThrownBy(() -> shop.orders().change(id, () -> {
                    shop.insert(id);
                    assertThat(elsewhere.revoke(lock())).isPresent();
                })));

        assertThat(state()).isEqualTo("free, empty");
    }

    @Test
    void refusesACallAfterAReadOrAWriteOfItsTransaction() {
        inShop(shop -> {
            for (Runnable first : List.<Runnable>of(() -> shop.sees(id), () -> shop.insert(id))) {
                assertThatIllegalStateException()
                        .isThrownBy(() -> shop.inTransaction(() -> {
                            first.run();
                            shop.orders().change(id, () -> {});
                        }))
                        .withMessageContaining("the MongoDB transaction of its caller keeps the snapshot");
            }
        });
    }

    @Test
    void acceptsTheCallsThatSeeCurrentData() {
        inShop(shop -> {
            shop.inTransaction(() -> {
                orders().insertOne(new Document("_id", id));
                shop.orders().change(id, () -> assertThat(shop.sees(id)).isTrue());
                shop.orders().change(id, () -> assertThat(shop.sees(id)).isTrue());
            });
            shop.inTransaction(() -> {
                assertThat(shop.sees(id)).isTrue();
                orders().deleteOne(new Document("_id", id));
                shop.orders().changeAlone(id, () -> assertThat(shop.sees(id)).isFalse());
            });
        });
    }

    @Test
    void aReactiveApplicationLocksWithTheBlockingClientOfSpringBoot() {
        application()
                .withConfiguration(AutoConfigurations.of(
                        MongoReactiveAutoConfiguration.class, DataMongoReactiveAutoConfiguration.class))
                .withUserConfiguration(Reactive.class)
                .run(context -> {
                    Mono<String> work = context.getBean(ReactiveMongoTemplate.class)
                            .insert(new Document("_id", id), "orders")
                            .publishOn(Schedulers.boundedElastic())
                            .map(inserted -> state());

                    assertThat((Object) context.getBean(Orders.class)
                                    .changeLater(id, work)
                                    .block(LIMIT))
                            .isEqualTo("held, empty");
                    Eventually.until(LIMIT, () -> state().equals("free, written"));
                });
    }

    /** What another process sees of the lock and of the order. */
    private String state() {
        return (elsewhere.holder(lock()).isPresent() ? "held" : "free")
                + (orders().countDocuments(new Document("_id", id)) > 0 ? ", written" : ", empty");
    }

    private String lock() {
        return "orders/" + id;
    }

    private static MongoCollection<Document> orders() {
        return observer.getDatabase("polylock").getCollection("orders");
    }
}
