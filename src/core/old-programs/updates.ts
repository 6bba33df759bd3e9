import { Failed, fail } from '../failure.ts';
import type { NodeUpdates } from '../node-program/node-updates.ts';
import { cephUpgradeObstacles } from '../systems/ceph-upgrade.ts';
import { asCode, cardText } from '../text/card-text.ts';

/** The program 1.7.0 runs the checker with `--full`, and a command that only reads is approved by nobody. */
export function refuseHarmfulCheck(node: string): never {
  return fail('unavailable', {
    what: `${node} was not checked`,
    why: `The program on ${node} must be updated first. This needs 1.8.0: with 1.7.0 the checker mounts stopped containers without their locks`,
    next: cardText`an admin runs, where the bot is installed: ${asCode(`bascule node update ${node}`)}`,
    sent: 'no',
  });
}

/** The program 1.7.0 would install the next major version of Ceph, but it names the packages. */
export function withCephObstacle(updates: NodeUpdates): NodeUpdates {
  if (updates.obstacles.some(({ code }) => code === 'ceph-major-version')) return updates;
  return { ...updates, obstacles: [...cephUpgradeObstacles(updates), ...updates.obstacles] };
}

export function explainOldProgram(node: string, error: unknown): never {
  if (!(error instanceof Failed) || error.failure.reason !== 'unknown-verb') throw error;
  const why = `the program on ${node} is older than 1.7.0, and knows nothing of packages`;
  const next = cardText`an admin runs ${asCode('bascule node update')} in a terminal, and allows the verbs update.* in /etc/bascule-node.json`;
  throw new Failed({ ...error.failure, kind: 'unavailable', why, next }, { cause: error });
}
