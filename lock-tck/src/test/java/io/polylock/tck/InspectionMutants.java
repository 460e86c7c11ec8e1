// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static io.polylock.tck.FeatureMutants.withFeature;
import static io.polylock.tck.Mutant.ofBackend;

import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;

/** Backends with a defect in inspection. */
final class InspectionMutants {

    private static final Duration BOUND = Duration.ofSeconds(1);

    private InspectionMutants() {}

    static List<Mutant> all() {
        return List.of(
                ofBackend(
                        "I04",
                        "shows the label of the first holder for ever",
                        "INS-1",
                        (correct, store) -> new DelegatingBackend(DelegatingInspection.showingLabels(correct, store)) {
                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                store.shared.putIfAbsent(request.name().value(), request.label());
                                return super.tryAcquire(request);
                            }
                        }),
                withExpiredLocks(
                        "I05",
                        "shows the holder of an expired lock",
                        "INS-1",
                        backend -> new DelegatingInspection(backend.operator()) {
                            @Override
                            public Optional<Holder> inspect(LockName name, Duration answerWithin) {
                                return super.inspect(name, answerWithin).or(() -> backend.lastHolder(name));
                            }
                        }),
                ofBackend("I06", "shows the whole TTL as the remaining time", "INS-1", (correct, store) -> {
                    OwnerRecordingBackend recording = new OwnerRecordingBackend(correct, store);
                    return new DelegatingBackend(recording) {
                        @Override
                        public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
                            return DelegatingInspection.showing(
                                            recording,
                                            holder -> DelegatingInspection.withRemaining(
                                                    holder,
                                                    recording
                                                            .lastOwner(new LockName(holder.name()))
                                                            .map(note -> note.request()
                                                                    .ttl())))
                                    .feature(type);
                        }
                    };
                }),
                withPages("I07", "finds the next page by its offset", inspection -> (after, limit) -> {
                    List<Holder> all = sorted(inspection);
                    int from = after.map(Integer::parseInt).orElse(0);
                    int to = Math.min(all.size(), from + limit);
                    return new Inspection.Page(
                            from < to ? all.subList(from, to) : List.of(),
                            to < all.size() ? Optional.of(String.valueOf(to)) : Optional.empty());
                }),
                withPages(
                        "I08",
                        "converts the position of a page to lower case",
                        inspection -> (after, limit) ->
                                inspection.list(after.map(name -> name.toLowerCase(Locale.ROOT)), limit, BOUND)),
                withPages("I09", "treats a page with one lock as the last one", inspection -> (after, limit) -> {
                    Inspection.Page page = inspection.list(after, limit, BOUND);
                    return page.holders().size() == 1 ? new Inspection.Page(page.holders(), Optional.empty()) : page;
                }),
                withPages("I10", "ends the list after a page of 100 locks", inspection -> (after, limit) -> {
                    Inspection.Page page = inspection.list(after, Math.min(limit, 100), BOUND);
                    return page.holders().size() < limit ? new Inspection.Page(page.holders(), Optional.empty()) : page;
                }),
                withExpiredLocks(
                        "I11", "lists expired locks", "INS-2", backend -> new DelegatingInspection(backend.operator()) {
                            @Override
                            public Page list(Optional<String> after, int limit, Duration answerWithin) {
                                Page page = super.list(after, limit, answerWithin);
                                List<Holder> holders = new ArrayList<>(page.holders());
                                backend.store.shared.keySet().stream()
                                        .flatMap(name -> backend.lastHolder(new LockName(name)).stream())
                                        .forEach(holders::add);
                                return new Page(holders, page.next());
                            }
                        }),
                withFeature(
                        "I12",
                        "treats the name of a lock to revoke as a pattern",
                        "INS-3",
                        Inspection.class,
                        backend -> new DelegatingInspection(backend.operator()) {
                            @Override
                            public Optional<Holder> revoke(LockName name, Duration answerWithin) {
                                Optional<Holder> holder = super.revoke(name, answerWithin);
                                sorted(correct).stream()
                                        .map(Holder::name)
                                        .filter(other -> isLike(other, name.value()))
                                        .forEach(other -> super.revoke(new LockName(other), answerWithin));
                                return holder;
                            }
                        }),
                withExpiredLocks(
                        "I13",
                        "reports the last holder when it revokes an expired lock",
                        "INS-3",
                        backend -> new DelegatingInspection(backend.operator()) {
                            @Override
                            public Optional<Holder> revoke(LockName name, Duration answerWithin) {
                                return super.revoke(name, answerWithin).or(() -> backend.lastHolder(name));
                            }
                        }),
                withFeature(
                        "I14",
                        "revokes any holder, and reports only the named one",
                        "INS-4",
                        Inspection.class,
                        backend -> new DelegatingInspection(backend.operator()) {
                            @Override
                            public Optional<Holder> revokeIfHeldBy(
                                    LockName name, String ownerHint, Duration answerWithin) {
                                return revoke(name, answerWithin)
                                        .filter(holder -> holder.ownerHint().equals(ownerHint));
                            }
                        }));
    }

    private static List<Holder> sorted(Inspection inspection) {
        return inspection.list(Optional.empty(), Inspection.LARGEST_PAGE, BOUND).holders().stream()
                .sorted(Comparator.comparing(Holder::name))
                .toList();
    }

    /** Compares as LIKE in SQL does. Supports only the sign for one character. */
    private static boolean isLike(String name, String pattern) {
        return name.length() == pattern.length()
                && pattern.chars().filter(sign -> sign == '_').count() > 0
                && name.matches("\\Q" + pattern.replace("_", "\\E.\\Q") + "\\E");
    }

    /** The operation that returns a page of locks. */
    private interface PageQuery {
        Inspection.Page page(Optional<String> after, int limit);
    }

    private static Mutant withPages(String id, String defect, Function<Inspection, PageQuery> wrong) {
        return withFeature(id, defect, "INS-2", Inspection.class, backend -> {
            PageQuery withPages = wrong.apply(backend.operator());
            return new DelegatingInspection(backend.operator()) {
                @Override
                public Page list(Optional<String> after, int limit, Duration answerWithin) {
                    return limit < 1 || limit > LARGEST_PAGE
                            ? super.list(after, limit, answerWithin)
                            : withPages.page(after, limit);
                }
            };
        });
    }

    /** A backend that keeps the records of expired locks. */
    private static final class ExpiredLockBackend extends OwnerRecordingBackend {

        ExpiredLockBackend(LockBackend correct, SimulatedStore store) {
            super(correct, store);
        }

        Optional<Holder> lastHolder(LockName name) {
            return expiredOwner(name)
                    .map(last -> DelegatingInspection.of(name, last.owner().toString()));
        }
    }

    private static Mutant withExpiredLocks(
            String id, String defect, String rule, Function<ExpiredLockBackend, Inspection> wrong) {
        return ofBackend(id, defect, rule, (correct, store) -> {
            ExpiredLockBackend backend = new ExpiredLockBackend(correct, store);
            Inspection inspection = wrong.apply(backend);
            return new DelegatingBackend(backend) {
                @Override
                public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
                    return type == Inspection.class ? Optional.of(type.cast(inspection)) : super.feature(type);
                }
            };
        });
    }
}
