// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.polylock.spring.JpaShop.Address;
import io.polylock.spring.JpaShop.Cart;
import io.polylock.spring.JpaShop.Coupon;
import io.polylock.spring.JpaShop.Gift;
import io.polylock.spring.JpaShop.Item;
import io.polylock.spring.JpaShop.Label;
import io.polylock.spring.JpaShop.Rate;
import io.polylock.spring.JpaShop.Stock;
import io.polylock.spring.JpaShop.StockId;
import io.polylock.spring.JpaShop.Total;
import io.polylock.spring.JpaShop.Wallet;
import jakarta.persistence.EntityGraph;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.criteria.CriteriaQuery;
import jakarta.persistence.criteria.Join;
import java.math.BigDecimal;
import java.net.URL;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hibernate.Hibernate;
import org.hibernate.Session;
import org.hibernate.SessionFactory;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ClassUtils;

/**
 * Runs requests with open-in-view or a transaction twice: without a lock after another process has written, and with a lock while it writes
 * between the first query and the lock. Both must see and store the same.
 */
class JpaComparisonTest {

    private static final String URL = "jdbc:h2:mem:JpaComparisonTest;DB_CLOSE_DELAY=-1";
    private static final String NEW_VERSION = "UPDATE coupon SET amount = 100, version = 1";
    private static final String NEW_ITEM = "INSERT INTO item (id, amount, cart_id) VALUES (3, 3, 1)";

    @AutoClose
    private static final ConfigurableApplicationContext CONTEXT =
            Application.start(Setup.class, "polylock.url=memory:JpaComparisonTest");

    private final EntityManagerFactory factory = CONTEXT.getBean(EntityManagerFactory.class);
    private final Service service = CONTEXT.getBean(Service.class);
    private final JdbcTemplate otherProcess = new JdbcTemplate(new DriverManagerDataSource(URL));

    @ImportAutoConfiguration(PolylockAutoConfiguration.class)
    @EnableTransactionManagement
    @Import(Service.class)
    static class Setup {
        @Bean
        LocalContainerEntityManagerFactoryBean entityManagerFactory() {
            var factory = new LocalContainerEntityManagerFactoryBean();
            factory.setDataSource(new DriverManagerDataSource(URL));
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            factory.setManagedTypes(PersistenceManagedTypes.of(
                    JpaShop.ENTITIES.stream().map(Class::getName).toArray(String[]::new)));
            factory.setJpaPropertyMap(
                    Map.of("hibernate.hbm2ddl.auto", "update", "hibernate.generate_statistics", "true"));
            return factory;
        }

        @Bean
        JpaTransactionManager transactions(EntityManagerFactory factory) {
            return new JpaTransactionManager(factory);
        }
    }

    static class Service {
        @Transactional
        public Object unlocked(Supplier<Object> work) {
            return work.get();
        }

        @Locked("shop")
        @Transactional
        public Object locked(Supplier<Object> work) {
            return work.get();
        }

        @Locked("shop")
        @Transactional
        public void move(Address address) {
            address.street += " 1";
        }
    }

    /** Does the work before the lock, and returns the work under it, whose result is what it has seen. */
    interface Request extends Function<EntityManager, Supplier<Object>> {}

    private static Arguments row(String name, Request request, String... more) {
        return Arguments.of(Named.of(name, request), List.of(more));
    }

    private static Cart cart(EntityManager entities) {
        return entities.find(Cart.class, 1L);
    }

    private static <T> T loaded(T collection) {
        Hibernate.initialize(collection);
        return collection;
    }

    private static void earlierCall(Runnable work) {
        new TransactionTemplate(CONTEXT.getBean(JpaTransactionManager.class))
                .executeWithoutResult(status -> work.run());
    }

    private static void earlierFlush(EntityManager entities, Runnable work) {
        earlierCall(() -> {
            work.run();
            entities.flush();
        });
    }

    private static Cart fetched(EntityManager entities, String joins) {
        return entities.createQuery("select c from cart c " + joins, Cart.class).getSingleResult();
    }

    private static <T> T nativeResult(EntityManager entities, Class<T> type, String sql) {
        return type.cast(entities.createNativeQuery(sql, type).getSingleResult());
    }

    private static Supplier<Object> sum(EntityManager entities, List<Item> items) {
        return () -> cart(entities).amount =
                items.stream().mapToLong(item -> item.amount++).sum();
    }

    private static Supplier<Object> removeLarge(List<Item> items) {
        return () -> items.removeIf(item -> item.amount > 1);
    }

    /** Each request, and the statements of another process. */
    static Stream<Arguments> requests() {
        return Stream.of(
                row(
                        "converter without equals",
                        em -> {
                            Cart cart = cart(em);
                            return () -> cart.address.street += cart.amount++ + " " + cart.amountAtLoad;
                        },
                        "UPDATE cart SET amount = 100",
                        "UPDATE cart SET address = 'Side'"),
                row(
                        "kept embeddable",
                        em -> {
                            Wallet wallet = cart(em).wallet;
                            return () -> wallet.cents += 500;
                        },
                        "UPDATE cart SET cents = 100",
                        "UPDATE cart SET amount = 100"),
                row(
                        "kept collection",
                        em -> sum(em, loaded(cart(em).items)),
                        NEW_ITEM,
                        "DELETE FROM item WHERE id = 2",
                        "UPDATE item SET amount = 50",
                        "UPDATE item SET cart_id = NULL WHERE id = 1"),
                row("orphans", em -> removeLarge(loaded(cart(em).items)), NEW_ITEM),
                row("collection that is not loaded", em -> sum(em, cart(em).items), NEW_ITEM),
                row(
                        "one-to-many without an inverse side",
                        em -> {
                            var labels = loaded(cart(em).labels);
                            return () -> labels.get(0).text += labels.size();
                        },
                        "INSERT INTO label (id, cart_id, text) VALUES (2, 1, 'b')",
                        "UPDATE label SET text = 'b'"),
                row(
                        "many-to-many",
                        em -> {
                            Set<Coupon> coupons = loaded(cart(em).coupons);
                            return () -> coupons.size() + " " + coupons.add(em.find(Coupon.class, 2L));
                        },
                        "INSERT INTO cart_coupon (cart_id, coupons_id) VALUES (1, 2)",
                        "DELETE FROM cart_coupon"),
                row(
                        "ordered list of embeddables",
                        em -> {
                            List<Wallet> stops = loaded(cart(em).stops);
                            return () -> stops.get(0).cents += stops.size();
                        },
                        "UPDATE stop SET cents = 30 - cents",
                        "INSERT INTO stop (cart_id, stops_order, cents) VALUES (1, 2, 10)"),
                row(
                        "map",
                        em -> {
                            Map<String, String> notes = loaded(cart(em).notes);
                            return () -> notes.merge("a", "c", String::concat);
                        },
                        "UPDATE note SET notes = 'x'",
                        "UPDATE note SET notes_key = 'x'"),
                row(
                        "inverse one-to-one",
                        em -> {
                            Cart cart = cart(em);
                            return () -> cart.welcome == null ? "none" : cart.welcome.amount++;
                        },
                        "UPDATE coupon SET cart_id = 1, version = 1 WHERE id = 1"),
                row(
                        "large object and read-only column",
                        em -> {
                            Cart cart = cart(em);
                            return () -> cart.letter += cart.visits;
                        },
                        "UPDATE cart SET visits = 10"),
                row(
                        "version and inheritance",
                        em -> {
                            Gift gift = (Gift) em.find(Coupon.class, 2L);
                            return () -> gift.worth += ++gift.amount;
                        },
                        NEW_VERSION,
                        "UPDATE gift SET worth = 100"),
                row(
                        "composite id, formula and eager collection",
                        em -> {
                            Stock stock = em.find(Stock.class, new StockId(1, 1));
                            em.find(Stock.class, new StockId(1, 2));
                            return () -> stock.amount += stock.twice + stock.shelves.size();
                        },
                        "UPDATE stock SET amount = 100",
                        "INSERT INTO shelf (stock_shop, stock_product, shelves) VALUES (1, 1, 8)"),
                row(
                        "immutable and read-only",
                        em -> {
                            Rate rate = em.find(Rate.class, 1L);
                            Cart cart = cart(em);
                            em.unwrap(Session.class).setReadOnly(cart, true);
                            return () -> rate.amount + " " + cart.amount++;
                        },
                        "UPDATE rate SET amount = 100",
                        "UPDATE cart SET amount = 100"),
                row(
                        "proxy",
                        em -> {
                            Cart proxy = em.getReference(Cart.class, 1L);
                            em.find(Rate.class, 1L);
                            return () -> Hibernate.isInitialized(proxy) + " "
                                    + Hibernate.unproxy(proxy, Cart.class).amount++;
                        },
                        "UPDATE cart SET amount = 100"),
                row(
                        "deleted entity",
                        em -> {
                            em.find(Item.class, 2L);
                            return () -> em.find(Item.class, 2L) == null;
                        },
                        "DELETE FROM item WHERE id = 2"),
                row(
                        "pending changes",
                        em -> {
                            Cart cart = cart(em);
                            cart.items.removeIf(first -> first.id == 1);
                            cart.items.add(JpaShop.newItem(cart));
                            cart.wallet.cents = 7;
                            return () -> em.find(Item.class, 2L).amount++;
                        },
                        "UPDATE item SET amount = 100 WHERE id = 2"),
                row("values that the database rounds or pads", em -> {
                    Cart cart = cart(em);
                    earlierCall(() -> {
                        cart.price = new BigDecimal("1.005");
                        cart.changed = Instant.ofEpochSecond(1, 123_456_789);
                        cart.code = "ab";
                        cart.letter = "text";
                    });
                    return () -> cart.price + " " + cart.changed + " " + cart.code + cart.amount++;
                }),
                row("child that the request has saved without adding it", em -> {
                    List<Item> items = loaded(cart(em).items);
                    earlierCall(() -> {
                        em.persist(JpaShop.newItem(cart(em)));
                        em.flush();
                    });
                    return sum(em, items);
                }),
                row("native query with a version", em -> {
                    Gift gift = nativeResult(
                            em,
                            Gift.class,
                            "SELECT g.id, version, amount, cart_id, worth * 2 AS worth FROM gift g JOIN coupon c ON c.id = g.id");
                    return () -> gift.worth;
                }),
                row(
                        "native query of whole rows",
                        em -> {
                            Item item = nativeResult(em, Item.class, "SELECT * FROM item WHERE id = 1");
                            return () -> item.amount++;
                        },
                        "UPDATE cart SET amount = 100",
                        "UPDATE item SET amount = 100"),
                row(
                        "native query of plain columns",
                        em -> {
                            Item item = nativeResult(
                                    em, Item.class, "select i.id, i.amount, cart_id from item as i where id = 1");
                            return () -> item.amount++;
                        },
                        "UPDATE item SET amount = 100"),
                row("fetch join", em -> sum(em, fetched(em, "left join fetch c.items where c.id = 1").items), NEW_ITEM),
                row(
                        "fetch join with an alias",
                        em -> sum(em, fetched(em, "join fetch c.items i left join fetch i.cart order by i.id").items),
                        NEW_ITEM),
                row(
                        "entity graph",
                        em -> {
                            EntityGraph<Cart> graph = em.createEntityGraph(Cart.class);
                            graph.addAttributeNodes("items");
                            CriteriaQuery<Cart> query = em.getCriteriaBuilder().createQuery(Cart.class);
                            query.from(Cart.class);
                            return sum(
                                    em,
                                    em.createQuery(query)
                                            .setHint("jakarta.persistence.fetchgraph", graph)
                                            .getSingleResult()
                                            .items);
                        },
                        NEW_ITEM),
                row("child that the request has moved without removing it", em -> {
                    List<Item> items = loaded(cart(em).items);
                    earlierFlush(em, () -> items.getLast().cart = null);
                    return sum(em, items);
                }),
                row("child that the request has deleted without removing it", em -> {
                    Item item = em.find(Item.class, 2L);
                    Cart cart = cart(em);
                    List<Item> items = loaded(cart.returns);
                    earlierFlush(em, () -> em.remove(item));
                    return items::size;
                }),
                row("entity that the request has hidden", em -> {
                    List<Item> items = loaded(cart(em).items);
                    earlierFlush(em, () -> items.getLast().amount = -1);
                    return sum(em, items);
                }),
                row(
                        "pending change of another column with a dynamic update",
                        em -> {
                            Label label = em.find(Label.class, 1L);
                            label.colour = "red";
                            return () -> label.text += "x";
                        },
                        "UPDATE label SET text = 'b'"));
    }

    static Stream<Arguments> requestsAndWrites() {
        return requests()
                .flatMap(row -> ((List<?>) row.get()[1]).stream().map(write -> Arguments.of(row.get()[0], write)));
    }

    /** Each request whose entities differ from their rows without another writer, and the cause in the report. */
    static Stream<Arguments> ambiguousRequests() {
        return Stream.of(
                row(
                        "filtered fetch join",
                        em -> sum(
                                em,
                                em.createQuery(
                                                "select c from cart c join fetch c.items i where i.amount > 1",
                                                Cart.class)
                                        .getSingleResult()
                                        .items),
                        "a fetch join or a filter"),
                row(
                        "filter",
                        em -> {
                            em.unwrap(Session.class).enableFilter("large");
                            return sum(em, loaded(cart(em).items));
                        },
                        "a fetch join or a filter"),
                row(
                        "computed column",
                        em -> {
                            Item item = nativeResult(
                                    em, Item.class, "SELECT id, cart_id, amount * 10 AS amount FROM item WHERE id = 1");
                            return () -> item.amount;
                        },
                        "native query and differs"),
                row(
                        "entity without a table",
                        em -> {
                            Total total = nativeResult(em, Total.class, "SELECT 1 AS id, count(*) AS amount FROM item");
                            return () -> cart(em).amount = total.amount;
                        },
                        "cannot be read from a table"),
                row(
                        "hidden entity with an embeddable",
                        em -> {
                            Cart cart = cart(em);
                            earlierCall(() -> cart.hidden = true);
                            return () -> cart.hidden = false;
                        },
                        "a restriction"),
                row(
                        "fetch join with a further inner join",
                        em -> sum(em, fetched(em, "join fetch c.items i join i.cart o on i.amount > 1").items),
                        "a fetch join or a filter"),
                row(
                        "criteria with a filtered fetch join",
                        em -> {
                            CriteriaQuery<Cart> query = em.getCriteriaBuilder().createQuery(Cart.class);
                            Join<?, ?> items =
                                    (Join<?, ?>) query.from(Cart.class).fetch("items");
                            query.where(items.get("amount").in(2L));
                            return sum(em, em.createQuery(query).getSingleResult().items);
                        },
                        "a fetch join or a filter"),
                row(
                        "computed column in a subquery",
                        em -> {
                            Item item = nativeResult(
                                    em,
                                    Item.class,
                                    "SELECT * FROM (SELECT id, cart_id, amount * 10 AS amount FROM item) item WHERE id = 1");
                            return () -> item.amount;
                        },
                        "native query and differs"));
    }

    @ParameterizedTest
    @MethodSource("requests")
    void withoutAnotherWriterTheLockChangesNothing(Request request) {
        assertThat(inRequest(em -> List.of(service.locked(request.apply(em)), callbacks(em))))
                .isEqualTo(inRequest(em -> List.of(service.unlocked(request.apply(em)), callbacks(em))));
    }

    private static int callbacks(EntityManager entities) {
        return Hibernate.unproxy(cart(entities), Cart.class).callbacks;
    }

    @ParameterizedTest
    @MethodSource("requestsAndWrites")
    void theLockedMethodSeesTheWriteOfAnotherProcess(Request request, String write) {
        List<Object> serial = inRequest(em -> {
            otherProcess.update(write);
            return service.unlocked(request.apply(em));
        });

        assertThat(inRequest(em -> {
                    Supplier<Object> work = request.apply(em);
                    otherProcess.update(write);
                    return service.locked(work);
                }))
                .isEqualTo(serial);
    }

    @ParameterizedTest
    @MethodSource("requests")
    void withoutAnotherWriterTheLockChangesNothingInTheTransactionOfTheCaller(Request request) {
        setHistory(Jvm.AFTER_A_COMPARISON);

        assertThat(inTransaction(em -> service.locked(request.apply(em))))
                .isEqualTo(inTransaction(em -> service.unlocked(request.apply(em))));
    }

    @ParameterizedTest
    @MethodSource("requestsAndWrites")
    void theFirstCallOfAJvmSeesTheWriteOfAnotherProcessInTheTransactionOfItsCaller(Request request, String write) {
        List<Object> serial = inTransaction(em -> {
            otherProcess.update(write);
            return service.unlocked(request.apply(em));
        });
        Supplier<List<Object>> concurrent = () -> inTransaction(em -> {
            Supplier<Object> work = request.apply(em);
            otherProcess.update(write);
            return service.locked(work);
        });
        setHistory(Jvm.NEW);

        if (write.equals(NEW_VERSION)) {
            assertThatExceptionOfType(OptimisticLockingFailureException.class)
                    .isThrownBy(concurrent::get)
                    .withMessageContaining("@Version");
        } else {
            assertThat(concurrent.get()).isEqualTo(serial);
        }
    }

    private enum Jvm {
        NEW,
        AFTER_A_COMPARISON
    }

    /** The starter keeps for the whole JVM whether a call has compared the entities of a transaction. */
    private static void setHistory(Jvm jvm) {
        ReflectionTestUtils.setField(
                ClassUtils.resolveClassName("io.polylock.spring.internal.hibernate.EntityHistory", null),
                "notesTransactions",
                jvm == Jvm.AFTER_A_COMPARISON);
    }

    @Test
    void aChildOfTheRequestThatAnotherProcessHasMovedIsSeen() {
        inRequest(em -> {
            List<Item> items = loaded(cart(em).items);
            earlierCall(() -> em.persist(new Item()));
            otherProcess.update("UPDATE item SET cart_id = 1");

            return assertThat(service.locked(items::size)).isEqualTo(3);
        });
    }

    @ParameterizedTest
    @MethodSource("ambiguousRequests")
    void anAmbiguousDifferenceIsRefusedAndLeftAlone(Request request, List<String> cause) {
        assertThat(inRequest(em -> {
                    Supplier<Object> work = request.apply(em);
                    assertThatIllegalStateException()
                            .isThrownBy(() -> service.locked(work))
                            .withMessageContainingAll(cause.get(0), "open-in-view");
                    return service.unlocked(work);
                }))
                .isEqualTo(inRequest(em -> service.unlocked(request.apply(em))));
    }

    @Test
    void anOutdatedResultOfANativeQueryCannotOverwriteItsRow() {
        inRequest(em -> {
            Item item = nativeResult(em, Item.class, "SELECT id, cart_id, amount + 0 AS amount FROM item WHERE id = 1");
            otherProcess.update("UPDATE item SET amount = 100");

            return assertThatIllegalStateException().isThrownBy(() -> service.locked(() -> item.amount++));
        });

        assertThat(otherProcess.queryForList("SELECT amount FROM item", Long.class))
                .containsOnly(100L);
    }

    @Test
    void theColumnsThatTheDatabaseHasComputedForAWriteOfTheRequestAreLoaded() {
        inRequest(em -> {
            Stock stock = em.find(Stock.class, new StockId(1, 1));
            Cart cart = new Cart();
            earlierCall(() -> {
                stock.amount = 4;
                em.persist(cart);
            });
            cart.amount = 7;

            return assertThat(service.locked(() -> stock.twice + " " + cart.visits))
                    .isEqualTo("8 9");
        });

        assertThat(otherProcess.queryForList("SELECT amount FROM cart WHERE id = 0", Long.class))
                .containsExactly(7L);
    }

    @ParameterizedTest
    @ValueSource(strings = {"UPDATE item SET amount = -5 WHERE id = 1", "UPDATE item SET cart_id = NULL WHERE id = 1"})
    void aHiddenRowThatAnotherProcessHasChangedIsRefused(String write) {
        inRequest(em -> {
            Item item = em.find(Item.class, 1L);
            earlierCall(() -> item.amount = -1);
            otherProcess.update(write);

            return assertThatIllegalStateException()
                    .isThrownBy(() -> service.locked(() -> item.amount++))
                    .withMessageContaining("a restriction");
        });
    }

    @Test
    void aRowThatAnotherProcessHasHiddenIsRefused() {
        inRequest(em -> {
            Item item = em.find(Item.class, 1L);
            earlierCall(() -> item.amount++);
            otherProcess.update("UPDATE item SET amount = -1");

            return assertThatIllegalStateException()
                    .isThrownBy(() -> service.locked(() -> item.amount++))
                    .withMessageContaining("a restriction");
        });
    }

    @Test
    void aChildThatTheRequestHasDetachedAndAnotherProcessHasDeletedIsNotSeen() {
        inRequest(em -> {
            List<Item> items = loaded(cart(em).returns);
            em.detach(em.find(Item.class, 2L));
            otherProcess.update("DELETE FROM item WHERE id = 2");

            return assertThat(service.locked(items::size)).isEqualTo(1);
        });
    }

    /** Both may have added to the same old value. */
    @Test
    void aPendingChangeOfTheSameColumnIsRefusedDespiteADynamicUpdate() {
        inRequest(em -> {
            em.find(Label.class, 1L).text += "x";
            otherProcess.update("UPDATE label SET text = text || 'x'");

            return assertThatExceptionOfType(OptimisticLockingFailureException.class)
                    .isThrownBy(() -> service.locked(() -> ""))
                    .withMessageContaining("an unsaved change");
        });
    }

    @Test
    void anOutdatedValueAsAnArgumentIsRefused() {
        inRequest(em -> {
            Address address = cart(em).address;
            otherProcess.update("UPDATE cart SET address = 'Side'");

            return assertThatExceptionOfType(OptimisticLockingFailureException.class)
                    .isThrownBy(() -> service.move(address))
                    .withMessageContaining("an argument");
        });
    }

    @Test
    void anOutdatedCollectionThatTheCallerHasChangedIsRefused() {
        inRequest(em -> {
            cart(em).stops.get(0).cents++;
            otherProcess.update("DELETE FROM stop WHERE stops_order = 1");

            return assertThatExceptionOfType(OptimisticLockingFailureException.class)
                    .isThrownBy(() -> service.locked(() -> ""))
                    .withMessageContaining("stops");
        });
    }

    @Test
    void theComparisonTakesOneStatementForEachClassAndCollectionRole() {
        var statistics = factory.unwrap(SessionFactory.class).getStatistics();
        inRequest(em -> {
            IntStream.range(3, 80)
                    .forEach(id -> otherProcess.update("INSERT INTO item (id, amount, cart_id) VALUES (?, 0, 1)", id));
            loaded(cart(em).items);
            statistics.clear();
            return service.locked(() -> "");
        });

        assertThat(statistics.getPrepareStatementCount() - statistics.getEntityUpdateCount())
                .isEqualTo(3);
    }

    private List<Object> inRequest(Function<EntityManager, Object> request) {
        return withNewRows(() -> {
            try (EntityManager entities = factory.createEntityManager()) {
                TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(entities));
                return request.apply(entities);
            } finally {
                TransactionSynchronizationManager.unbindResource(factory);
            }
        });
    }

    private List<Object> inTransaction(Function<EntityManager, Object> request) {
        return withNewRows(() ->
                service.unlocked(() -> request.apply(SharedEntityManagerCreator.createSharedEntityManager(factory))));
    }

    /** Returns the result of the request, and all rows after it. */
    private List<Object> withNewRows(Supplier<Object> request) {
        List<String> tables = JpaShop.ROWS.stream()
                .map(row -> row.substring(0, row.indexOf(' ')))
                .toList();
        otherProcess.execute("DROP TABLE IF EXISTS total");
        tables.reversed().forEach(table -> otherProcess.update("DELETE FROM " + table));
        JpaShop.ROWS.forEach(row -> otherProcess.update("INSERT INTO " + row));
        return List.of(request.get(), tables.stream().map(this::rows).toList());
    }

    private List<String> rows(String table) {
        return otherProcess.queryForList("SELECT * FROM " + table).stream()
                .map(Object::toString)
                .sorted()
                .toList();
    }
}
