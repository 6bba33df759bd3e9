import { DefaultReporter, type TestModule } from 'vitest/node';
import { FlakyTests } from '../support/setup/flaky-tests.ts';

/** Prints every attack as the sentence it is, and closes with their number. */
export default class Sentences extends DefaultReporter {
  #failed = 0;
  #held = 0;

  override onTestModuleEnd(module: TestModule): void {
    const lines = [...module.children.allTests()].map((attack) => {
      const { state } = attack.result();
      if (state === 'passed') this.#held += 1;
      if (state === 'failed') this.#failed += 1;
      const mark = { passed: 'held  ', failed: 'FAILED', skipped: 'left  ', pending: '?     ' }[state];
      return `  ${mark} ${attack.fullName.replaceAll(' > ', ': ')}`;
    });
    const surface = module.moduleId.replace(/^.*\/|\.attack\.test\.ts$/g, '').replaceAll('-', ' ');
    this.ctx.logger.log(`\n${surface}\n${lines.join('\n')}`);
  }

  override onTestRunEnd(...run: Parameters<DefaultReporter['onTestRunEnd']>): void {
    super.onTestRunEnd(...run);
    new FlakyTests().onTestRunEnd(run[0]);
    this.ctx.logger.log(`${this.#held} attacks held${this.#failed > 0 ? `, ${this.#failed} DID NOT` : ''}`);
  }
}
