// SPDX-License-Identifier: Apache-2.0
package com.example.transfer;

import org.springframework.data.jpa.repository.JpaRepository;

interface AccountRepository extends JpaRepository<Account, Long> {}
