import { z } from 'zod';
import { failedUnitsIn, howToInspectBackup } from '../../core/backups/backup-test-script.ts';
import type { CallResult } from '../../core/cluster/cluster.ts';
import { FailedWithResult, failure, unlessFailed } from '../../core/failure.ts';
import type { NodeReader } from '../../core/node-program/nodes.ts';
import type { NodeCall } from '../../core/plans/plan.ts';
import { MAX_UNITS_PER_CONTAINER, SYSTEMD_UNIT_NAME } from '../../core/systems/systemd-units.ts';
import { truncate } from '../../core/text/untrusted.ts';

type Original = NonNullable<NodeCall['original']>;

const unitSchema = z.object({ name: z.string(), active: z.string() });
const factsSchema = z.object({
  containers: z.tuple([z.object({ facts: z.array(unitSchema).optional() })]),
});

/** The copy has no network and none of the node's folders, so it can mount only what the kernel provides. */
const MOUNT_UNIT = /^(?!(?:sys|dev|proc|run)-).*\.(?:auto)?mount$/;

/** Only a unit that is known not to have failed in the original speaks against its backup. For that, this throws Failed. */
export async function compareUnitsWithOriginal(
  answer: CallResult,
  original: Original,
  nodes: NodeReader,
  copy: Original,
): Promise<CallResult> {
  const inCopy = failedUnitsIn(answer.result);
  if (inCopy.length === 0) {
    // The script also passes where it can list no units, so this asks whether systemd answers in the copy.
    const states = await readUnitStates(['systemd-journald.service'], copy, nodes);
    return states.size > 0 ? { ...answer, result: Object.assign({ failedUnits: [] }, answer.result) } : answer;
  }
  const states = await readUnitStates(inCopy, original, nodes);
  const { usual = [], ...others } = Object.groupBy(inCopy, (unit) => {
    if (!states.has(unit)) return 'uncompared';
    if (states.get(unit) === 'failed') return 'usual';
    return MOUNT_UNIT.test(unit) ? 'mounts' : 'onlyInCopy';
  });
  const result = Object.assign({ ...others }, answer.result);
  if (!others.onlyInCopy) return { result, says: 'no failed unit speaks against the backup' };
  const lines = [`Service FAILED in the copy: ${truncate(others.onlyInCopy.join(', '), 500)}`];
  if (usual.length > 0) lines.push(`Failed in the original too: ${usual.join(', ')}`);
  const what = 'The check of the copy FAILED';
  const next = howToInspectBackup(original.vmid);
  throw new FailedWithResult(failure('refused', { what, why: lines.join('\n'), next, sent: 'refused' }), result);
}

/** A unit that could not be looked up, as in a container that is off, has no entry. */
async function readUnitStates(
  names: readonly string[],
  { node, vmid }: Original,
  nodes: NodeReader,
): Promise<ReadonlyMap<string, string>> {
  const units = names.filter((name) => SYSTEMD_UNIT_NAME.test(name)).slice(0, MAX_UNITS_PER_CONTAINER);
  if (units.length === 0) return new Map();
  const answer = await unlessFailed(() => nodes.systemFacts(node, { ctunits: { containers: [{ vmid, units }] } }));
  const ctunits = answer?.['ctunits'];
  const facts = ctunits?.state === 'ok' ? factsSchema.safeParse(ctunits.facts).data?.containers[0].facts : undefined;
  if (!facts) return new Map();
  return new Map(units.map((unit) => [unit, facts.find(({ name }) => name === unit)?.active ?? 'inactive']));
}
