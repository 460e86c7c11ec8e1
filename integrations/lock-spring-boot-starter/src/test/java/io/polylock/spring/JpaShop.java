// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import jakarta.persistence.AttributeConverter;
import jakarta.persistence.CascadeType;
import jakarta.persistence.CollectionTable;
import jakarta.persistence.Column;
import jakarta.persistence.Convert;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Embeddable;
import jakarta.persistence.Embedded;
import jakarta.persistence.EmbeddedId;
import jakarta.persistence.Entity;
import jakarta.persistence.FetchType;
import jakarta.persistence.Id;
import jakarta.persistence.Inheritance;
import jakarta.persistence.InheritanceType;
import jakarta.persistence.JoinColumn;
import jakarta.persistence.JoinTable;
import jakarta.persistence.Lob;
import jakarta.persistence.ManyToMany;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.OneToMany;
import jakarta.persistence.OneToOne;
import jakarta.persistence.OrderColumn;
import jakarta.persistence.PostLoad;
import jakarta.persistence.PreUpdate;
import jakarta.persistence.Version;
import java.io.Serializable;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.hibernate.annotations.DynamicUpdate;
import org.hibernate.annotations.Filter;
import org.hibernate.annotations.FilterDef;
import org.hibernate.annotations.Formula;
import org.hibernate.annotations.Immutable;
import org.hibernate.annotations.SQLRestriction;
import org.jspecify.annotations.Nullable;

/** Entities with the mappings that applications use, and their rows. */
@SuppressWarnings("NullAway") // Hibernate sets the fields.
final class JpaShop {

    static final List<Class<?>> ENTITIES = List.of(
            Cart.class, Item.class, Coupon.class, Gift.class, Stock.class, Rate.class, Total.class, Label.class);

    /** In the order of insertion. */
    static final List<String> ROWS = List.of(
            "cart (id, amount, address, cents, code, price, hidden) VALUES (1, 0, 'Main', 0, 'abcd', 1, false)",
            "item (id, amount, cart_id) VALUES (1, 1, 1), (2, 2, 1)",
            "coupon (id, version, amount, cart_id) VALUES (1, 0, 0, NULL), (2, 0, 0, NULL)",
            "gift (id, worth) VALUES (2, 5)",
            "cart_coupon (cart_id, coupons_id) VALUES (1, 1)",
            "stop (cart_id, stops_order, cents) VALUES (1, 0, 10), (1, 1, 20)",
            "note (cart_id, notes_key, notes) VALUES (1, 'a', 'b')",
            "stock (shop, product, amount) VALUES (1, 1, 0), (1, 2, 0)",
            "shelf (stock_shop, stock_product, shelves) VALUES (1, 1, 7)",
            "label (id, cart_id, text) VALUES (1, 1, 'a')",
            "rate (id, amount) VALUES (1, 3)");

    private JpaShop() {}

    static Item newItem(Cart cart) {
        Item item = new Item();
        item.id = 9;
        item.cart = cart;
        return item;
    }

    /** Has no {@code equals}. */
    static final class Address {
        String street;

        Address(String street) {
            this.street = street;
        }
    }

    static class AddressAsText implements AttributeConverter<Address, String> {
        @Override
        public String convertToDatabaseColumn(Address address) {
            return address == null ? null : address.street;
        }

        @Override
        public Address convertToEntityAttribute(String street) {
            return street == null ? null : new Address(street);
        }
    }

    @Embeddable
    static class Wallet {
        long cents;
    }

    @Entity(name = "cart")
    @SQLRestriction("hidden = false")
    static class Cart {
        @Id
        long id;

        long amount;
        boolean hidden;
        Instant changed;

        @Convert(converter = AddressAsText.class)
        Address address;

        @Embedded
        Wallet wallet = new Wallet();

        @Lob
        String letter;

        @Column(columnDefinition = "char(4)")
        String code;

        @Column(precision = 10, scale = 2)
        BigDecimal price;

        @Column(insertable = false, updatable = false, columnDefinition = "integer default 9")
        Integer visits;

        @OneToMany(mappedBy = "cart", cascade = CascadeType.ALL, orphanRemoval = true)
        @Filter(name = "large")
        List<Item> items = new ArrayList<>();

        /** The same rows, without a cascade. */
        @OneToMany(mappedBy = "cart")
        List<Item> returns = new ArrayList<>();

        @ManyToMany
        @JoinTable(name = "cart_coupon")
        Set<Coupon> coupons = new HashSet<>();

        @ElementCollection
        @CollectionTable(name = "stop")
        @OrderColumn
        List<Wallet> stops = new ArrayList<>();

        @ElementCollection
        @CollectionTable(name = "note")
        Map<String, String> notes = new HashMap<>();

        @OneToOne(mappedBy = "cart")
        Coupon welcome;

        @OneToMany(cascade = CascadeType.ALL)
        @JoinColumn(name = "cart_id", nullable = false)
        List<Label> labels = new ArrayList<>();

        transient int callbacks;
        transient long amountAtLoad;

        @PostLoad
        void loaded() {
            callbacks++;
            amountAtLoad = amount;
        }

        @PreUpdate
        void flushing() {
            callbacks++;
        }
    }

    @Entity(name = "item")
    @SQLRestriction("amount >= 0")
    @FilterDef(name = "large", defaultCondition = "amount > 1")
    static class Item {
        @Id
        long id;

        long amount;

        @ManyToOne
        @Nullable
        Cart cart;
    }

    @Entity(name = "label")
    @DynamicUpdate
    static class Label {
        @Id
        long id;

        String text;
        String colour;
    }

    @Entity(name = "coupon")
    @Inheritance(strategy = InheritanceType.JOINED)
    static class Coupon {
        @Id
        long id;

        @Version
        long version;

        long amount;

        @OneToOne(fetch = FetchType.LAZY)
        Cart cart;
    }

    @Entity(name = "gift")
    static class Gift extends Coupon {
        long worth;
    }

    @Embeddable
    record StockId(long shop, long product) implements Serializable {}

    @Entity(name = "stock")
    static class Stock {
        @EmbeddedId
        StockId id;

        long amount;

        @Formula("amount * 2")
        long twice;

        @ElementCollection(fetch = FetchType.EAGER)
        @CollectionTable(name = "shelf")
        Set<Integer> shelves;
    }

    @Entity(name = "rate")
    @Immutable
    static class Rate {
        @Id
        long id;

        long amount;
    }

    /** Has no table. */
    @Entity(name = "total")
    static class Total {
        @Id
        long id;

        long amount;
    }
}
