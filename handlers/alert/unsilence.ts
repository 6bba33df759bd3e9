import {
  describeSilence,
  distinctSilences,
  readSilenceRecords,
  SILENCE_RECORDS,
  type Silence,
} from '../../src/core/alerts/incident.ts';
import { defineCommand, type PlanBody, type PlanContext } from '../../src/core/commands/command.ts';
import { fail } from '../../src/core/failure.ts';
import { recordStep } from '../../src/core/operations/record.ts';
import { silenceLock } from '../../src/core/plans/lock-names.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';
import { countOf } from '../../src/core/text/format.ts';
import { inQuotes } from '../../src/core/text/parts.ts';
import { previewCard, resultCard } from '../cards/change-cards.ts';
import { silenceIdOption } from '../options/index.ts';
import { actionsElsewhere, clustersWithRight } from './silences/all-clusters.ts';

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
  spansClusters: true,
  findClusters: async ({ id }, kept) => (await readSilenceRecords(kept, id)).map(({ silence }) => silence.cluster),
  plan: ({ id }, context): Promise<PlanBody<UnsilenceIntent>> => plan(id, context),
  preview: (plan) => previewCard(plan, ['Open problems there are posted at once.']),
  result: (plan, run) => resultCard(`Silence ended: ${plan.intent.what}`, run),
});

async function plan(id: string, context: PlanContext): Promise<PlanBody<UnsilenceIntent>> {
  const { kept, clock, root, reader } = context;
  const stored = await readSilenceRecords(kept, id);
  const active = stored.filter(({ silence: { until } }) => until === undefined || until > clock.now());
  const { allowed, denied } = clustersWithRight('alert.unsilence', context);
  const ended = active.filter(({ silence }) => allowed.some(({ name }) => name === silence.cluster));
  const [found] = distinctSilences(ended.map(({ silence }) => silence));
  if (
    !found?.clusters.includes(reader.name) ||
    (await concernsHiddenGuest(
      ended.map(({ silence }) => silence),
      context,
    ))
  )
    return fail('not-found', {
      what: 'No silence was ended',
      why: `There is no silence ${id} on ${reader.name}`,
      next: cardText`${asCode(`${root}alert list`)} shows them`,
    });
  const { clusters } = found;
  const where = clusters.length === 1 ? `cluster ${reader.name}` : countOf(clusters.length, 'cluster');
  // The silence of a card with several problems has a subject for each.
  const subjects = found.accepted ? ended.map(({ silence }) => silence) : [found];
  const what = [...new Set(subjects.map(describeSilence))].join('; ');
  const observations = [{ label: 'Reason', value: found.reason ? inQuotes(found.reason) : 'none given' }];
  const staying = denied.filter((name) => active.some(({ silence }) => silence.cluster === name));
  if (staying.length > 0)
    observations.push({ label: 'Stays on', value: `${staying.join(', ')}, where you may not end it now` });
  return {
    target: { kind: 'cluster', id: reader.name, name: reader.name },
    title: `End the silence about ${what} on ${where}`,
    intent: { id, what: clusters.length === 1 ? what : `${what} on ${where}` },
    observations,
    steps: ended.map(({ key, value, silence }, index) =>
      recordStep({ shelf: SILENCE_RECORDS, key, value: null }, value, {
        name: index === 0 ? 'end' : `end-${index}`,
        says: key === id ? 'Ending the silence' : `Ending the silence for ${silence.cluster}`,
      }),
    ),
    locks: [silenceLock(id)],
    ...actionsElsewhere('alert.unsilence', clusters, context),
  };
}

/** A guest that is gone is hidden from nobody, so anybody can end its silence. */
async function concernsHiddenGuest(silences: readonly Silence[], { monitored }: PlanContext): Promise<boolean> {
  for (const { cluster, vmid, alerts, accepted = [] } of silences) {
    const guests = alerts ? accepted.flatMap((state) => state.guests) : [{ vmid }];
    const hidden = (vmid ?? alerts) && (await monitored?.sight(cluster))?.hidden;
    if (hidden && guests.some((guest) => hidden.has(guest.vmid ?? 0))) return true;
  }
  return false;
}
