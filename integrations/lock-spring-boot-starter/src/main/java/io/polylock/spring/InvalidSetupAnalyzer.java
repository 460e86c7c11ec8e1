// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import io.polylock.spring.internal.support.InvalidSetupException;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.util.StringUtils;

/** Lets Spring Boot print the problem and its remedy instead of a stack trace. */
final class InvalidSetupAnalyzer extends AbstractFailureAnalyzer<InvalidSetupException> {

    @Override
    protected FailureAnalysis analyze(Throwable rootFailure, InvalidSetupException cause) {
        return new FailureAnalysis(cause.problem() + ".", StringUtils.capitalize(cause.remedy()) + ".", cause);
    }
}
