import type { UserConsoleLog } from 'vitest';
import { DefaultReporter, type TestModule } from 'vitest/node';

/** Vitest's own report, without what would make a passing `npm test` longer than a screen. */
export class ShortReport extends DefaultReporter {
  readonly #notices = new Set<string>();

  /** A slow file keeps its line, which shows progress in a log and has the file's time. */
  protected override printTestModule(module: TestModule): void {
    const isOneOfMany = module.project.name === 'everyday' && !this.renderSucceed;
    if (!isOneOfMany || module.state() === 'failed') super.printTestModule(module);
  }

  /** What is printed outside of any test is a notice, such as that a program is missing. Many files give the same. */
  override onUserConsoleLog(log: UserConsoleLog, taskState?: Parameters<DefaultReporter['onUserConsoleLog']>[1]): void {
    if (log.taskId !== undefined && this.ctx.state.idMap.has(log.taskId)) {
      super.onUserConsoleLog(log, taskState);
      return;
    }
    for (const notice of log.content.trimEnd().split('\n')) {
      if (!this.#notices.has(notice)) this.log(notice);
      this.#notices.add(notice);
    }
  }
}
