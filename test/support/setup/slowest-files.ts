import type { Reporter, TestModule } from 'vitest/node';

const LISTED = 10;

/** Lists the files that took longest, which is where to look when a run has grown slow. */
export class SlowestFiles implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]): void {
    if (modules.length <= LISTED) return;
    const files = modules.map((module) => {
      const { collectDuration, duration } = module.diagnostic();
      return { name: module.relativeModuleId, seconds: (collectDuration + duration) / 1000 };
    });
    console.log(`The ${LISTED} slowest files, beside others on the same cores:`);
    for (const { name, seconds } of files.toSorted((a, b) => b.seconds - a.seconds).slice(0, LISTED))
      console.log(`${seconds.toFixed(0).padStart(6)} s  ${name}`);
  }
}
