import type { Guest } from '../../../src/core/cluster.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import type { NodeCall, PlannedStep } from '../../../src/core/plan.ts';
import { nodeStep } from '../../../src/core/pve/node-operations.ts';
import type { GuestRef } from '../../../src/core/pve/operations.ts';
import { attempt } from '../../parts/guests.ts';
import { refusalOf } from '../../parts/restore/on-node.ts';

/** Holds a restored copy against its original: what listens there must listen in the copy too. */

export interface Ports {
  /** Those of the original; none: nothing to compare. */
  readonly ports: readonly number[];
  readonly steps: readonly PlannedStep[];
  /** Why they are not compared. */
  readonly why?: string;
}

const NONE: Ports = { ports: [], steps: [] };

/** `newest`: of the newest backup. In older ones a service may not have been there yet. */
export async function comparePorts(
  guest: Guest,
  copy: GuestRef,
  newest: boolean,
  context: PlanContext<{ readonly ports?: readonly number[] }>,
): Promise<Ports> {
  const approved = context.previous?.intent.ports;
  if (!newest) return { ...NONE, why: 'it is not the newest backup' };
  if (!approved && guest.status !== 'running') return { ...NONE, why: 'the original does not run' };
  const found = approved ? { value: approved } : await attempt(() => context.nodes.ports(guest.node, guest.vmid));
  if ('failed' in found) return { ...NONE, why: reasonOf(found.failed) };
  const ports = found.value;
  if (ports.length === 0) return NONE;
  const { node, vmid } = copy;
  const args = { vmid, wanted: [...ports] };
  const call: NodeCall = { cluster: context.reader.name, node, verb: 'ct.ports', args, seconds: 120 };
  const why = await refusalOf(call, context);
  if (why !== undefined) return { ...NONE, why: reasonOf(why) };
  const step = nodeStep(call, { name: 'ports', says: `Comparing the open ports of the copy ${vmid}` });
  return { ports, steps: [{ ...step, goesWith: 'restore' }] };
}

/** Both an older program and one that may not do it name the action. */
const reasonOf = (failed: string): string =>
  failed.includes('ct.ports')
    ? 'this needs the new bascule-node (bascule setup node --script), and ct.ports in its verbs'
    : failed.replace(/\.$/, '');
