import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** These files are short, but take minutes. */
const LONG = /simulated-month|test\/fuzz\/|test\/system\/(crash|spread|demo|package)/;

const isLong = ({ moduleId }: TestSpecification): boolean => LONG.test(moduleId);

/**
 * In a fresh clone Vitest begins with the largest files. A long one that begins last leaves the other cores idle until
 * it ends.
 */
export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const byProject = Map.groupBy(await super.sort(files), ({ project }) => project);
    return [...byProject.values()].flatMap((own) => own.toSorted((a, b) => Number(isLong(b)) - Number(isLong(a))));
  }
}
