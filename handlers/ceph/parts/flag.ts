import { z } from 'zod';
import type { Ceph } from '../../../src/core/ceph.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import { fail } from '../../../src/core/failure.ts';
import type { Effect, PlannedStep, Probe, Risk } from '../../../src/core/plan.ts';
import { endStamp, type KeptRecords, readRecords } from '../../../src/core/records-kept.ts';
import { count } from '../../../src/core/text/format.ts';
import { nodeFor } from '../../backup/parts/job-changes.ts';
import { holds } from '../../parts/token-rights.ts';

/** Ceph's flag noout, and the record of its end: Ceph itself knows none. */

/** The shelf, whose key is the cluster, and the schedule. */
export const NOOUT = 'ceph-noout';

const record = z.strictObject({ cluster: z.string(), until: endStamp, by: z.string(), reason: z.string() });
export type Noout = z.infer<typeof record>;

export const nooutOf = async (kept: KeptRecords, cluster: string): Promise<Noout | undefined> =>
  (await readRecords(kept, NOOUT, record)).find((one) => one.cluster === cluster);

export const cephLock = (cluster: string): string => `ceph/${cluster}`;

export const NO_CEPH = 'The node that Bascule talks to has no Ceph';

export const byHand = (on: boolean): string => `ceph osd ${on ? 'set' : 'unset'} noout`;

/** `through`: the node that does it, for the plan's intent. */
export async function flagStep(
  on: boolean,
  context: PlanContext,
  what: string,
): Promise<{ readonly step: PlannedStep; readonly through: string | null }> {
  const call = await nodeCall(on, context, what);
  const to = (on: boolean): { says: string; call: Effect; probe: Probe } => ({
    says: `${on ? 'Setting' : 'Unsetting'} noout`,
    call: call
      ? { ...call, args: { on } }
      : { method: 'PUT', path: '/cluster/ceph/flags/noout', params: { value: Number(on) } },
    probe: { kind: 'ceph-noout', want: on },
  });
  const settle = { probe: to(on).probe, seconds: 30 };
  return {
    through: call?.node ?? null,
    step: {
      name: 'flag',
      ...to(on),
      repeat: 'refused',
      settle,
      undo: [{ ...to(!on), needsMarker: false }],
      byHand: [byHand(on)],
    },
  };
}

/** Proxmox asks for Sys.Modify on everything, so a node does it where the token has no such right. */
async function nodeCall(on: boolean, context: PlanContext, what: string) {
  if (await holds(context, 'Sys.Modify', '/')) return undefined;
  if (!(await context.everything.nodes()).some(({ name, online }) => online && context.nodes.has(name)))
    fail('no-privilege', {
      what,
      why: "The bot's token may not change flags of Ceph, and the bot has SSH access to no node that is online",
      next: `on a node with Ceph, as root: ${byHand(on)}`,
    });
  return nodeFor({ verb: 'ceph.noout', args: { on } }, context, what, byHand(on));
}

/** Why people must decide whether it is unset. */
export function dangerOf(ceph: Ceph | undefined): Risk | undefined {
  if (ceph?.noout === undefined)
    return { code: 'ceph-unknown', says: `${NO_CEPH}. If other nodes have, run there: ${byHand(false)}` };
  if (!ceph.noout || ceph.disksDown === 0) return undefined;
  const down = ceph.disksDown === undefined ? 'Disks may be' : count(ceph.disksDown, 'disk');
  return {
    code: 'disks-down',
    says: `${down} still down. Without noout, Ceph copies all that data to other disks: guests can be slow for hours.`,
  };
}
