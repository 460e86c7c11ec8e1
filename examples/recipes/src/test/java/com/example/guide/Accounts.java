// SPDX-License-Identifier: Apache-2.0
package com.example.guide;

import io.polylock.spring.Locked;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
class Accounts {

    private final JdbcClient database;

    Accounts(JdbcClient database) {
        this.database = database;
    }

    @Locked(value = "accounts", key = "#id")
    @Transactional
    public void withdraw(long id, long cents) {
        long balance = database.sql("SELECT cents FROM account WHERE id = ?")
                .param(id)
                .query(Long.class)
                .single();
        database.sql("UPDATE account SET cents = ? WHERE id = ?")
                .params(balance - cents, id)
                .update();
    }
}
