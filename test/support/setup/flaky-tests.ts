import type { Reporter, TestModule } from 'vitest/node';
import { IS_FULL_RUN } from './extent.ts';

/**
 * In CI a test that fails is tried once more: thousands of them, real processes and two busy cores make one miss now
 * and then. It is no secret: `FlakyTests` names it at the end, with what went wrong. In `npm run test:all` and on your
 * own machine the first failure counts.
 */
export const retry = !IS_FULL_RUN && (process.env['CI'] || process.env['BASCULE_CI']) ? 1 : 0;

/** `expect.poll` waits as long as the stand-ins do. By itself it gives up after a second, which a busy machine may lose. */
export const pollTimeout = { poll: { timeout: 120_000 } };

/** Names the tests that held only when tried again. */
export class FlakyTests implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]): void {
    for (const module of modules)
      for (const test of module.children.allTests())
        if (test.diagnostic()?.flaky)
          console.log(
            `FLAKY ${module.relativeModuleId}: ${test.fullName}\n  ${test.result().errors?.[0]?.message ?? ''}`,
          );
  }
}
