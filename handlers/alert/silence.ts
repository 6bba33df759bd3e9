import { defineCommand, type PlanBody, type PlanContext } from '../../src/core/command.ts';
import { Failed, fail } from '../../src/core/failure.ts';
import { describeSilence, readActiveSilences, SILENCE_RECORDS } from '../../src/core/incident.ts';
import { recordStep } from '../../src/core/operations/record.ts';
import type { Json } from '../../src/core/plan.ts';
import { cardText, commandText } from '../../src/core/text/card-text.ts';
import { findByName } from '../../src/core/text/find-by-name.ts';
import { formatWholeDuration } from '../../src/core/text/format.ts';
import { previewCard, resultCard } from '../cards/change-cards.ts';
import { attempt } from '../cluster/reading/attempt.ts';
import {
  alertKindOption,
  guestOption,
  nodeOption,
  optional,
  reasonOption,
  silenceForOption,
  storageOption,
} from '../options/index.ts';
import { silenceId } from './silences/id.ts';

/** A silence changes no cluster. It only changes what is posted, and only until it ends. */
type SilenceIntent = {
  readonly id: string;
  readonly what: string;
  /** It is null when the silence has no end. */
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
    node: optional(nodeOption),
    vmid: optional(guestOption),
    kind: optional(alertKindOption),
    for: optional(silenceForOption),
    reason: optional(reasonOption),
    storage: optional(storageOption, 'Storage that may be away or full'),
  },
  action: 'alert.silence',
  risk: 'routine',
  version: 1,
  plan: (options, context): Promise<PlanBody<SilenceIntent>> => plan(options, context),
  preview(plan) {
    let atTheEnd = 'Problems that are still open when it ends are posted then.';
    if (plan.intent.seconds === null) atTheEnd = 'It stays in the daily report until somebody ends it.';
    return previewCard(plan, [atTheEnd, 'Nothing is posted meanwhile, but {root}alert list still shows all problems.']);
  },
  result: (plan, run) =>
    resultCard(`Silenced: ${plan.intent.what}`, run, [
      cardText`To end it earlier: ${commandText('alert unsilence', { id: plan.intent.id })}`,
    ]),
});

interface SilenceOptions {
  readonly node: string | undefined;
  readonly vmid: string | undefined;
  readonly kind: string | undefined;
  readonly for: number | undefined;
  readonly reason: string | undefined;
  readonly storage: string | undefined;
}

const NOT_SILENCED = 'Nothing was silenced';

async function plan(wanted: SilenceOptions, context: PlanContext): Promise<PlanBody<SilenceIntent>> {
  const { asker, kept, clock, reader } = context;
  const { for: seconds, reason = '' } = wanted;
  if ([wanted.node, wanted.vmid, wanted.kind, wanted.storage].every((value) => value === undefined))
    fail('bad-input', {
      what: NOT_SILENCED,
      why: 'It is not said what to silence',
      next: 'add node:, vmid:, storage: or kind:',
    });
  if (seconds === undefined && reason === '')
    fail('bad-input', {
      what: NOT_SILENCED,
      why: 'Without an end, a reason is needed',
      next: 'add for:4h, or reason:"…"',
    });
  const scope = await resolveScope(wanted, reader).catch((error) => failIfSilent(error, wanted, reader));
  const id = silenceId({ cluster: reader.name, ...scope, seconds: seconds ?? null });
  const existing = (await readActiveSilences(kept, reader.name, clock.now())).find((silence) => silence.id === id);
  const before = await kept.entry(SILENCE_RECORDS, id);
  if (existing)
    fail('conflict', {
      what: NOT_SILENCED,
      why: `It is silenced already (${id}, by ${existing.by})`,
      next: cardText`to end that, ${commandText('alert unsilence', { id })}`,
    });
  const what = describeSilence(scope as Parameters<typeof describeSilence>[0]);
  const until: { readonly [key: string]: Json } = seconds === undefined ? {} : { until: `{until:${seconds}}` };
  const value: Json = {
    id,
    cluster: reader.name,
    ...scope,
    ...until,
    reason: reason.replace(/[{}]/g, ''),
    by: asker.id,
  };
  const length = seconds === undefined ? 'with no end' : `for ${formatWholeDuration(seconds)}`;
  const observations = reason === '' ? [] : [{ label: 'Reason', value: reason }];
  if (Object.keys(scope).join() === 'node' && (await reader.nodes()).length === 1)
    observations.push({ label: 'Still posted', value: 'that it does not answer at all, which is kind:cluster-blind' });
  return {
    target: { kind: 'cluster', id: reader.name, name: reader.name },
    title: `Silence ${what} on cluster ${reader.name}, ${length}`,
    intent: { id, what, seconds: seconds ?? null, reason },
    guards: [],
    observations,
    risks: seconds === undefined ? [{ code: 'no-end', says: 'It has no end.' }] : [],
    steps: [
      recordStep({ shelf: SILENCE_RECORDS, key: id, value }, before?.value ?? null, {
        name: 'silence',
        says: 'Saving the silence',
      }),
    ],
    reserves: [],
    locks: [`silence/${id}`],
  };
}

/** What a silence is about. It is recorded, so what was not named stays out. */
type Scope = { node?: string; vmid?: number; storage?: string; kind?: string };

async function resolveScope(wanted: SilenceOptions, reader: PlanContext['reader']): Promise<Scope> {
  const silencedGuest = wanted.vmid === undefined ? undefined : await reader.findGuest(wanted.vmid);
  const scope: Scope = {};
  if (wanted.node !== undefined) scope.node = findAmong('node', await nodeNames(reader), wanted.node);
  if (silencedGuest) scope.vmid = silencedGuest.vmid;
  if (wanted.storage !== undefined) scope.storage = findAmong('storage', await storageIds(reader), wanted.storage);
  if (wanted.kind !== undefined) scope.kind = wanted.kind;
  return scope;
}

/** The alert of a cluster that does not answer is about no node, guest or storage, so no silence of these covers it. */
async function failIfSilent(
  error: unknown,
  { for: seconds, reason }: SilenceOptions,
  reader: PlanContext['reader'],
): Promise<never> {
  if (!(error instanceof Failed) || error.failure.kind !== 'unavailable') throw error;
  // A cluster that lists its nodes is not silent: only one question has failed.
  if (!('failed' in (await attempt(() => reader.nodes())))) throw error;
  const options: Record<string, string> = { kind: 'cluster-blind' };
  if (seconds) options['for'] = formatWholeDuration(seconds).replaceAll(' ', '');
  if (reason) options['reason'] = reason;
  const next = cardText`to silence the alert that the cluster does not answer: ${commandText('alert silence', options)}`;
  return fail('unavailable', { what: NOT_SILENCED, why: error.failure.why, next });
}

const nodeNames = async (reader: PlanContext['reader']) => (await reader.nodes()).map(({ name }) => name);

async function storageIds(reader: PlanContext['reader']): Promise<string[]> {
  const nodes = (await reader.nodes()).filter(({ online }) => online);
  const lists = await Promise.all(nodes.map(({ name }) => reader.storages(name)));
  return [...new Set(lists.flat().map(({ id }) => id))].sort();
}

function findAmong(option: 'node' | 'storage', names: readonly string[], wanted: string): string {
  const found = findByName(names, wanted, String);
  if (found !== undefined) return found;
  return fail('not-found', {
    what: NOT_SILENCED,
    why: `There is no ${option} ${wanted}`,
    next: `choose one of ${names.map((name) => `${option}:${name}`).join(', ')}`,
  });
}
