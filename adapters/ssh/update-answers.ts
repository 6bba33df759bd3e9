import { z } from 'zod';
import { cephUpgradeObstacles } from '../../src/core/ceph-upgrade.ts';
import { Failed, fail } from '../../src/core/failure.ts';
import {
  type MajorUpgradeCheck,
  type NextBoot,
  type NodeUpdateReader,
  type NodeUpdates,
  UPDATE_OBSTACLES,
  type UpdateStatus,
} from '../../src/core/node-updates.ts';
import type { Json } from '../../src/core/plan.ts';
import { SecretMasker } from '../../src/core/text/mask-secrets.ts';
import { MINUTE } from '../../src/core/time-units.ts';
import type { ProgramVersions } from './program-versions.ts';

/** The answers of the verbs `update.*` that only read. The fields that have a default are unknown to the program 1.7.0. */

const name = z.string().max(400);
/** The scripts of packages may print anything, so what apt said is masked. */
const said = z
  .string()
  .max(4000)
  .transform((text) => new SecretMasker().mask(text));
const count = z.number().nonnegative();
const list = <T extends z.ZodType>(item: T) => z.array(item).max(20_000);

export const needrestartSchema = z
  .object({ services: list(said), oldMicrocode: z.boolean(), failed: said.nullable() })
  .nullable()
  .default(null);

const boot = {
  rebootDue: z.boolean().nullable(),
  rebootFor: list(name),
  needrestart: needrestartSchema,
  bootId: name,
  uptime: count,
};

const nodeUpdatesSchema: z.ZodType<NodeUpdates> = z.object({
  install: list(z.object({ name, from: name.nullable(), to: name, security: z.boolean() })),
  remove: list(z.object({ name, version: name })),
  keptBack: list(name),
  held: list(name),
  digest: z.string().regex(/^[0-9a-f]{64}$/),
  complete: z.boolean(),
  downloadBytes: count.nullable(),
  refreshedAt: count.nullable(),
  repositories: list(
    z.object({ name: said, state: z.enum(['ok', 'down', 'subscription', 'broken']), why: said.nullable() }),
  ),
  missingSuites: list(name).nullable().default(null),
  obstacles: list(z.object({ code: z.enum(UPDATE_OBSTACLES), why: said, next: said })),
  space: list(z.object({ place: name, free: count.nullable(), needed: count })),
  kernel: z.object({ running: name, boots: name.nullable(), bootsAfter: name.nullable(), pinned: name.nullable() }),
  rebootAfter: z.boolean().nullable(),
  ...boot,
});

const updateStatusSchema: z.ZodType<UpdateStatus> = z.object({
  state: z.enum(['absent', 'running', 'done', 'failed']),
  why: said.nullable(),
  touched: z.boolean(),
  installs: count,
  removes: count,
  keptConfigs: list(said),
  unfinished: list(name),
  logFile: name.nullable(),
  ...boot,
});

const nextBootSchema: z.ZodType<NextBoot> = z.object({
  kernel: name.nullable(),
  missingModules: list(z.object({ name, lacksHeaders: z.boolean() })),
  warnings: list(z.object({ code: said, says: said })),
});

const majorUpgradeCheckSchema: z.ZodType<MajorUpgradeCheck> = z.object({
  checker: name.nullable(),
  failures: list(said),
  warnings: list(said),
  notices: list(said).default([]),
  passed: count,
  skipped: count,
  unfinished: said.nullable(),
});

/** The node ends a refresh after three minutes, needrestart after one more, and its checker after four. */
const SLOW_READ = 6 * MINUTE;

type Read = <S extends z.ZodType>(
  node: string,
  verb: string,
  args: Json,
  schema: S,
  seconds?: number,
) => Promise<z.output<S>>;

export function nodeUpdateReader(read: Read, versions: Pick<ProgramVersions, 'isAtLeast'>): NodeUpdateReader {
  const ask: Read = (node, ...rest) => read(node, ...rest).catch((error) => explainOldProgram(node, error));
  return {
    updates: (node) => ask(node, 'update.list', {}, nodeUpdatesSchema).then(withCephObstacle),
    refreshUpdates: (node) => ask(node, 'update.refresh', {}, nodeUpdatesSchema, SLOW_READ).then(withCephObstacle),
    updateStatus: (node, run) => ask(node, 'update.status', { run }, updateStatusSchema),
    async nextBoot(node, upgraded) {
      if (!(await versions.isAtLeast(node, '1.9'))) return null;
      return ask(node, 'update.list', { boot: true, upgraded }, nextBootSchema);
    },
    async checkMajorUpgrade(node) {
      if (!(await versions.isAtLeast(node, '1.8'))) refuseHarmfulCheck(node);
      return ask(node, 'update.check', {}, majorUpgradeCheckSchema, SLOW_READ);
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
  if (!(error instanceof Failed) || !error.failure.why.startsWith('there is no verb update.')) throw error;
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
