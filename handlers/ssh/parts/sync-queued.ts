import type { PlanBody, PlanContext } from '../../../src/core/command.ts';
import { guestLabel } from '../../../src/core/pve/operations.ts';
import { grantKey } from '../../../src/core/records-kept.ts';
import { grantOf } from './grant-plan.ts';
import { holds, shortType } from './key-changes.ts';
import { dequeueStep } from './queue.ts';
import { queuedFor } from './queued-grant-plan.ts';
import { markerOf, recordedKeysStep } from './steps.ts';

export type SyncIntent = {
  readonly person: string;
  readonly login?: string;
  readonly diff: readonly string[];
  readonly places: string;
  /** How many keys are left, as text. */
  readonly keys?: string;
  readonly left: readonly string[];
  /** Why nothing is left to do of what waited. */
  readonly moot?: string;
};

/** Keys that were removed while the container could not be reached: they are removed from it now, and nothing else changes. */
export async function planQueuedKeys(
  wanted: { readonly person: string; readonly vmid?: string | undefined },
  context: PlanContext,
): Promise<PlanBody<SyncIntent>> {
  const { kept, clock, nodes, reader } = context;
  const vmid = Number(wanted.vmid);
  const what = `What waited for CT ${vmid} was not done`;
  const entry = await queuedFor('keys', { person: wanted.person, vmid }, context, what);
  const { person, guest: called } = entry.grant;
  const guest = (await reader.guests()).find((one) => one.vmid === vmid && one.type === 'lxc');
  const grant = await grantOf(kept, grantKey(reader.name, vmid, entry.grant.user));
  const same = guest && grant && (await reader.guestDetail(guest)).mac === grant.identity;
  const left =
    same && holds(grant, clock.now())
      ? (await nodes.users(guest.node, vmid))
          .filter(({ name }) => name === grant.user)
          .flatMap(({ keys }) => keys)
          .filter((key) => key.marker === markerOf(grant) && !grant.fingerprints.includes(key.fingerprint ?? ''))
      : [];
  const steps = left.length > 0 ? [recordedKeysStep(grant!, guest!.node)] : [];
  return {
    target: { kind: 'person', id: person, name: person },
    title: `Remove old keys: ${person} in ${guest ? guestLabel(guest) : `CT ${vmid} ${called}`}, which runs now`,
    intent: {
      person,
      diff: left.map(({ fingerprint, type }) => `− ${fingerprint ?? 'a line'} ${shortType(type ?? '')}`),
      places: String(vmid),
      left: [],
      ...(left.length === 0 ? { moot: 'none of these keys is in it any more' } : {}),
    },
    guards: [],
    observations: [],
    risks: [{ code: 'queued', says: 'Approved while the container did not run.' }],
    steps: [...steps, { ...dequeueStep(entry.grant, entry, 'queue'), needs: steps.map(({ name }) => name) }],
    reserves: [],
    locks: [`guest/${reader.name}/${vmid}`],
  };
}
