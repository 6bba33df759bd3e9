import { defineCommand, type PlanBody, type PlanContext } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import { describeSilence, readActiveSilences, SILENCE_RECORDS } from '../../src/core/incident.ts';
import { recordStep } from '../../src/core/operations/record.ts';
import { previewCard, resultCard } from '../cards/change-cards.ts';
import { attempt } from '../cluster/reading/attempt.ts';
import { silenceIdOption } from '../options/index.ts';

type UnsilenceIntent = { readonly id: string; readonly what: string };

export const alertUnsilence = defineCommand({
  name: 'alert unsilence',
  summary: 'End a silence early: alerts are posted again',
  examples: ['alert unsilence id:s7f3k2'],
  options: { id: silenceIdOption },
  positional: ['id'],
  action: 'alert.unsilence',
  risk: 'routine',
  version: 1,
  plan: ({ id }, context): Promise<PlanBody<UnsilenceIntent>> => plan(id, context),
  preview: (plan) => previewCard(plan, ['Open problems there are posted at once.']),
  result: (plan, run) => resultCard(`Silence ended: ${plan.intent.what}`, run),
});

async function plan(id: string, context: PlanContext): Promise<PlanBody<UnsilenceIntent>> {
  const { kept, clock, root, reader } = context;
  const silences = await readActiveSilences(kept, reader.name, clock.now());
  const found = silences.find((candidate) => candidate.id === id);
  const entry = await kept.entry(SILENCE_RECORDS, id);
  if (!found || !entry || (await isGuestHidden(found.vmid, context)))
    return fail('not-found', {
      what: 'No silence was ended',
      why: `There is no silence ${id} on ${reader.name}`,
      next: `${root}alert list shows them`,
    });
  const what = describeSilence(found);
  return {
    target: { kind: 'cluster', id: reader.name, name: reader.name },
    title: `End the silence about ${what} on cluster ${reader.name}`,
    intent: { id, what },
    guards: [],
    observations: [{ label: 'Reason', value: found.reason || 'none given' }],
    risks: [],
    steps: [
      recordStep({ shelf: SILENCE_RECORDS, key: id, value: null }, entry.value, {
        name: 'end',
        says: 'Ending the silence',
      }),
    ],
    reserves: [],
    locks: [`silence/${id}`],
  };
}

/** A guest that is gone is hidden from nobody, so anybody can end its silence. */
async function isGuestHidden(vmid: number | undefined, { everything, reader }: PlanContext): Promise<boolean> {
  if (vmid === undefined) return false;
  const lists = await attempt(() => Promise.all([everything.guests(), reader.guests()]));
  if ('failed' in lists) return false;
  const [existing, visible] = lists.value;
  return existing.some((guest) => guest.vmid === vmid) && !visible.some((guest) => guest.vmid === vmid);
}
