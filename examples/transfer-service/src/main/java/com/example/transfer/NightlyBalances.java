// SPDX-License-Identifier: Apache-2.0
package com.example.transfer;

import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/** Stores the balance of each account every night, in one of the processes. */
@Component
class NightlyBalances {

    private static final Logger LOG = LoggerFactory.getLogger(NightlyBalances.class);

    private final JdbcClient database;

    NightlyBalances(JdbcClient database) {
        this.database = database;
    }

    @Scheduled(cron = "${nightly.cron}")
    @SchedulerLock(name = "nightly-balances")
    public void store() {
        int accounts = database.sql("""
                        INSERT INTO nightly_balances (day, account, balance)
                        SELECT current_date, id, balance FROM accounts
                        ON CONFLICT DO NOTHING""").update();
        LOG.info("Stored the balances of {} accounts", accounts);
    }
}
