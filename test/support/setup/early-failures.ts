import type { Reporter, TestCase } from 'vitest/node';

/** Vitest gives the reason for a failure when the run ends, which in `npm run test:all` can be an hour later. */
export class EarlyFailures implements Reporter {
  onTestCaseResult(test: TestCase): void {
    const { state, errors } = test.result();
    if (state !== 'failed') return;
    const reasons = errors.flatMap(({ message, diff }) => (diff ? [message, diff] : [message]));
    console.log([`FAILED ${test.module.relativeModuleId}: ${test.fullName}`, ...reasons].join('\n'));
  }
}
