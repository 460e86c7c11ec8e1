// SPDX-License-Identifier: Apache-2.0
package com.example.transfer;

import java.util.UUID;
import org.springframework.data.jpa.repository.JpaRepository;

interface ReceiptRepository extends JpaRepository<Receipt, UUID> {}
