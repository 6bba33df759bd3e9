import { z } from 'zod';
import { failedUnitsIn, howToInspectBackup } from '../../core/backups/backup-test-script.ts';
import type { CallResult } from '../../core/cluster/cluster.ts';
import { Failed, fail } from '../../core/failure.ts';
import type { NodeReader } from '../../core/node-program/nodes.ts';
import type { NodeCall } from '../../core/plans/plan.ts';
import { MAX_UNITS_PER_CONTAINER, SYSTEMD_UNIT_NAME } from '../../core/systems/systemd-units.ts';
import { truncate } from '../../core/text/untrusted.ts';

type Original = NonNullable<NodeCall['original']>;

const unitSchema = z.object({ name: z.string(), active: z.string() });
const factsSchema = z.object({
  containers: z.tuple([z.object({ why: z.string().optional(), facts: z.array(unitSchema).optional() })]),
});

/** A unit that has failed in the original too says nothing against its backup. For any other, this throws Failed. */
export async function compareUnitsWithOriginal(
  answer: CallResult,
  original: Original,
  nodes: NodeReader,
  copy: Original,
): Promise<CallResult> {
  const inCopy = failedUnitsIn(answer.result);
  if (inCopy.length === 0) {
    // The script also passes where it can list no units, so this asks whether systemd answers in the copy.
    const { failed } = await readFailedUnits(['systemd-journald.service'], copy, nodes);
    return failed ? { ...answer, result: Object.assign({ failedUnits: [] }, answer.result) } : answer;
  }
  const { failed = [], unknown } = await readFailedUnits(inCopy, original, nodes);
  const onlyInCopy = inCopy.filter((unit) => !failed.includes(unit));
  if (onlyInCopy.length === 0) return { ...answer, says: 'only units failed that have failed in the original too' };
  const lines = [`Service FAILED in the copy: ${truncate(onlyInCopy.join(', '), 500)}`];
  if (failed.length > 0) lines.push(`Failed in the original too: ${failed.join(', ')}`);
  if (unknown !== undefined) lines.push(`The original could not be compared: ${unknown}`);
  return fail('refused', {
    what: 'The check of the copy FAILED',
    why: lines.join('\n'),
    next: howToInspectBackup(original.vmid),
    sent: 'refused',
  });
}

async function readFailedUnits(
  names: readonly string[],
  { node, vmid }: Original,
  nodes: NodeReader,
): Promise<{ readonly failed?: readonly string[]; readonly unknown?: string }> {
  const units = names.filter((name) => SYSTEMD_UNIT_NAME.test(name)).slice(0, MAX_UNITS_PER_CONTAINER);
  if (units.length === 0) return { unknown: 'its node does not look up units with such names' };
  try {
    const { ctunits } = await nodes.systemFacts(node, { ctunits: { containers: [{ vmid, units }] } });
    if (ctunits?.state !== 'ok') return { unknown: ctunits?.why ?? `${node} gave no answer` };
    const container = factsSchema.safeParse(ctunits.facts).data?.containers[0];
    if (!container?.facts) return { unknown: container?.why ?? `the answer of ${node} cannot be read` };
    const unknown = units.length < names.length ? `only ${units.length} of these services were looked up` : undefined;
    return { unknown, failed: container.facts.filter(({ active }) => active === 'failed').map(({ name }) => name) };
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    return { unknown: error.why };
  }
}
