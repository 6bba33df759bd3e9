import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** These files are short, but take minutes. */
const LONG =
  /simulated-month|bad-moment|habits\/(hangs|month)|several-and-later|story\.slow|demo[\w-]*\.slow|test\/fuzz\/input\/|test\/system\/(crash|spread|demo|package)/;

/** These take the whole machine, and wait for each other (system/node/real-node.ts). */
const ALONE = /test\/system\/(node-|files-whole-bot)/;

const isLong = ({ moduleId }: TestSpecification): boolean => LONG.test(moduleId);

/**
 * In a fresh clone Vitest begins with the largest files. A long one that begins last leaves the other cores idle until
 * it ends.
 */
export class LongestFirst extends BaseSequencer {
  /** Deals the files out in turn, the long ones first, so that the parts of CI take about equally long. */
  override async shard(files: TestSpecification[]): Promise<TestSpecification[]> {
    const { index, count } = this.ctx.config.shard!;
    const inOrder = files.toSorted(
      (a, b) => Number(isLong(b)) - Number(isLong(a)) || (a.moduleId < b.moduleId ? -1 : 1),
    );
    return inOrder.filter((_, place) => place % count === index - 1);
  }

  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const byProject = Map.groupBy(await super.sort(files), ({ project }) => project);
    return [...byProject.values()].flatMap((own) =>
      spaceOut(own.toSorted((a, b) => Number(isLong(b)) - Number(isLong(a)))),
    );
  }
}

/** Files that wait for each other begin early and apart. Side by side they would hold all three workers, and use one. */
function spaceOut(files: readonly TestSpecification[]): TestSpecification[] {
  const { alone = [], others = [] } = Object.groupBy(files, ({ moduleId }) =>
    ALONE.test(moduleId) ? 'alone' : 'others',
  );
  for (const [index, file] of alone.entries()) others.splice(3 * index, 0, file);
  return others;
}
