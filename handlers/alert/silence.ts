import { defineCommand, type PlanBody, type PlanContext } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import { SILENCES, silencesOf, silenceText } from '../../src/core/incident.ts';
import type { Json } from '../../src/core/plan.ts';
import { recordStep } from '../../src/core/pve/node-operations.ts';
import { span } from '../../src/core/text/format.ts';
import { previewCard, resultCard } from '../parts/cards.ts';
import { guest, kind, node, optional, reason, silenceFor, storage } from '../parts/options.ts';
import { silenceId } from './parts/silence-id.ts';

/** Before a maintenance. It changes no cluster: only what is posted, and only until it ends. */
type SilenceIntent = {
  readonly id: string;
  readonly what: string;
  /** Null where it has no end. */
  readonly seconds: number | null;
  readonly reason: string;
};

export const alertSilence = defineCommand({
  name: 'alert silence',
  summary: 'Post no alerts about a node, a guest, a storage or a kind of alert, for example during maintenance',
  examples: [
    'alert silence node:ovh2 for:4h reason:"new RAM"',
    'alert silence storage:nas reason:"only on at night"',
    'alert silence vmid:117 kind:backup-not-covered reason:"scratch"',
  ],
  options: {
    node: optional(node),
    vmid: optional(guest),
    kind: optional(kind),
    for: optional(silenceFor),
    reason: optional(reason),
    storage: optional(storage, 'Storage that may be away or full'),
  },
  action: 'alert.silence',
  risk: 'routine',
  version: 1,
  plan: (options, context): Promise<PlanBody<SilenceIntent>> => plan(options, context),
  preview: (plan) =>
    previewCard(plan, [
      plan.intent.seconds === null
        ? 'It stays in the daily report until somebody ends it.'
        : 'Problems that are still open when it ends are posted then.',
      'Nothing is posted meanwhile, but {root}alert list still shows all problems.',
    ]),
  result: (plan, run) =>
    resultCard(`Silenced: ${plan.intent.what}`, run, [`To end it earlier: {root}alert unsilence id:${plan.intent.id}`]),
});

interface Wanted {
  readonly node: string | undefined;
  readonly vmid: string | undefined;
  readonly kind: string | undefined;
  readonly for: number | undefined;
  readonly reason: string | undefined;
  readonly storage: string | undefined;
}

const WHAT = 'Nothing was silenced';

async function plan(wanted: Wanted, context: PlanContext): Promise<PlanBody<SilenceIntent>> {
  const { asker, kept, clock, reader } = context;
  const { node: wantedNode, vmid, kind, for: seconds, reason = '' } = wanted;
  if ([wantedNode, vmid, kind, wanted.storage].every((one) => one === undefined))
    fail('bad-input', {
      what: WHAT,
      why: 'It is not said what to silence',
      next: 'add node:, vmid:, storage: or kind:',
    });
  if (seconds === undefined && reason === '')
    fail('bad-input', { what: WHAT, why: 'Without an end, a reason is needed', next: 'add for:4h, or reason:"…"' });
  const found = vmid === undefined ? undefined : await reader.findGuest(vmid);
  const nodes = wantedNode === undefined ? [] : await reader.nodes();
  const node = nodes.find(({ name }) => name.toLowerCase() === wantedNode?.toLowerCase())?.name;
  if (wantedNode !== undefined && node === undefined)
    fail('not-found', {
      what: WHAT,
      why: `There is no node ${wantedNode}`,
      next: `choose one of ${nodes.map(({ name }) => `node:${name}`).join(', ')}`,
    });
  const store = wanted.storage === undefined ? undefined : await storageNamed(wanted.storage, reader);
  const about = {
    ...(node === undefined ? {} : { node }),
    ...(found === undefined ? {} : { vmid: found.vmid }),
    ...(store === undefined ? {} : { storage: store }),
    ...(kind === undefined ? {} : { kind }),
  };
  const id = silenceId({ cluster: reader.name, ...about, seconds: seconds ?? null });
  const holds = (await silencesOf(kept, reader.name, clock.now())).find((one) => one.id === id);
  const before = await kept.entry(SILENCES, id);
  if (holds)
    fail('conflict', {
      what: WHAT,
      why: `It is silenced already (${id}, by ${holds.by})`,
      next: `to end that, {root}alert unsilence id:${id}`,
    });
  const what = silenceText(about as Parameters<typeof silenceText>[0]);
  const value: Json = {
    id,
    cluster: reader.name,
    ...about,
    ...(seconds === undefined ? {} : { until: `{until:${seconds}}` }),
    reason: reason.replace(/[{}]/g, ''),
    by: asker.id,
  };
  return {
    target: { kind: 'cluster', id: reader.name, name: reader.name },
    title: `Silence ${what} on cluster ${reader.name}, ${seconds === undefined ? 'with no end' : `for ${span(seconds)}`}`,
    intent: { id, what, seconds: seconds ?? null, reason },
    guards: [],
    observations: reason === '' ? [] : [{ label: 'Reason', value: reason }],
    risks: seconds === undefined ? [{ code: 'no-end', says: 'It has no end.' }] : [],
    steps: [
      recordStep({ shelf: SILENCES, key: id, value }, before?.value ?? null, {
        name: 'silence',
        says: 'Saving the silence',
      }),
    ],
    reserves: [],
    locks: [`silence/${id}`],
  };
}

async function storageNamed(wanted: string, reader: PlanContext['reader']): Promise<string> {
  const nodes = (await reader.nodes()).filter(({ online }) => online);
  const lists = await Promise.all(nodes.map(({ name }) => reader.storages(name)));
  const ids = [...new Set(lists.flat().map(({ id }) => id))].sort();
  const found = ids.find((id) => id.toLowerCase() === wanted.toLowerCase());
  if (found !== undefined) return found;
  return fail('not-found', {
    what: WHAT,
    why: `There is no storage ${wanted}`,
    next: `choose one of ${ids.map((id) => `storage:${id}`).join(', ')}`,
  });
}
