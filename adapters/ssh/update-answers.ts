import type { z } from 'zod';
import { cephUpgradeObstacles } from '../../src/core/ceph-upgrade.ts';
import { Failed, fail } from '../../src/core/failure.ts';
import type { NodeUpdateReader, NodeUpdates } from '../../src/core/node-updates.ts';
import type { ReadingVerbName, VerbAnswer, VerbArgs } from '../../src/core/verbs/index.ts';
import { nextBootSchema } from '../../src/core/verbs/updates.ts';
import type { ProgramVersions } from './program-versions.ts';

/** `schema` is for arguments with which the verb gives another answer than usual. */
export type ReadVerb = <V extends ReadingVerbName, Answer = VerbAnswer<V>>(
  node: string,
  verb: V,
  args: VerbArgs<V>,
  options?: { readonly seconds?: number; readonly schema?: z.ZodType<Answer> },
) => Promise<NoInfer<Answer>>;

export function nodeUpdateReader(read: ReadVerb, versions: Pick<ProgramVersions, 'isAtLeast'>): NodeUpdateReader {
  const ask: ReadVerb = (node, ...rest) => read(node, ...rest).catch((error) => explainOldProgram(node, error));
  return {
    updates: (node) => ask(node, 'update.list', {}).then(withCephObstacle),
    refreshUpdates: (node) => ask(node, 'update.refresh', {}).then(withCephObstacle),
    updateStatus: (node, run) => ask(node, 'update.status', { run }),
    async nextBoot(node, upgraded) {
      if (!(await versions.isAtLeast(node, '1.10'))) return null;
      return ask(node, 'update.list', { boot: true, upgraded }, { schema: nextBootSchema });
    },
    async checkMajorUpgrade(node) {
      if (!(await versions.isAtLeast(node, '1.8'))) refuseHarmfulCheck(node);
      return ask(node, 'update.check', {});
    },
  };
}

/** The program 1.7.0 runs the checker with `--full`, and a command that only reads is approved by nobody. */
function refuseHarmfulCheck(node: string): never {
  return fail('unavailable', {
    what: `${node} was not checked`,
    why: `The program on ${node} must be updated first. This needs 1.8.0: with 1.7.0 the checker mounts stopped containers without their locks`,
    next: `an admin runs, where the bot is installed: bascule node update ${node}`,
    sent: 'no',
  });
}

/** The program 1.7.0 would install the next major version of Ceph, but it names the packages. */
function withCephObstacle(updates: NodeUpdates): NodeUpdates {
  if (updates.obstacles.some(({ code }) => code === 'ceph-major-version')) return updates;
  return { ...updates, obstacles: [...cephUpgradeObstacles(updates), ...updates.obstacles] };
}

function explainOldProgram(node: string, error: unknown): never {
  if (!(error instanceof Failed) || error.failure.reason !== 'unknown-verb') throw error;
  throw new Failed(
    {
      ...error.failure,
      kind: 'unavailable',
      why: `the program on ${node} is older than 1.7.0, and knows nothing of packages`,
      next: 'an admin runs bascule node update in a terminal, and allows the verbs update.* in /etc/bascule-node.json',
    },
    { cause: error },
  );
}
