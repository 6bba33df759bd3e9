import { isAboutPastEvent } from '../../../src/core/alerts/closing.ts';
import { acceptedStates, replaces, subjectOfAlert } from '../../../src/core/alerts/exception-choice.ts';
import type { AcceptedState } from '../../../src/core/alerts/exception-record.ts';
import { describeHiddenCrash } from '../../../src/core/alerts/exception-text.ts';
import { whyNoHabit } from '../../../src/core/alerts/expected-offer.ts';
import {
  describeSilence,
  type Incident,
  readActiveSilences,
  readSilenceRecords,
  withoutAges,
} from '../../../src/core/alerts/incident.ts';
import type { News } from '../../../src/core/alerts/news.ts';
import { kindHasTrait, NEWS_KINDS } from '../../../src/core/alerts/news-kinds.ts';
import { problemsOfAlert } from '../../../src/core/alerts/problems.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { fail } from '../../../src/core/failure.ts';
import { cardText, cardTextAsString, commandText } from '../../../src/core/text/card-text.ts';
import { linesAtMost } from '../../../src/core/text/format.ts';
import { clusterFacts, clustersWithRight } from './all-clusters.ts';
import { type Cover, NOT_SILENCED, type Scope, type SilenceOptions } from './cover.ts';
import { silenceId } from './id.ts';

/** Covers an alert and those that share its card. What lasts is silenced, and what happened once is closed. */
export async function coverAlert(alertId: string, wanted: SilenceOptions, context: PlanContext): Promise<Cover> {
  const { monitored, reader } = context;
  if (!monitored) return refuse('Alerts cannot be read here', 'name a node:, vmid: or storage: instead');
  const named = await monitored.alerts.get(alertId);
  if (named.cluster !== reader.name)
    refuse(`Alert ${named.id} belongs to cluster ${named.cluster}`, `ask with cluster:${named.cluster}`);
  assertSilenceable(named.kind);
  const { denied } = clustersWithRight('alert.silence', context);
  const onCard = [named, ...(await monitored.othersOnCard(named))];
  const alerts = onCard.filter(({ cluster }) => !denied.includes(cluster));
  const found: { cluster: string; scope: Scope }[] = [];
  const delays: string[] = [];
  for (const alert of alerts) {
    if (await monitored.coversHiddenGuests(alert.id))
      fail('forbidden', {
        what: NOT_SILENCED,
        why: 'This alert is not only about your guests',
        next: cardText`ask somebody who sees all of it; or silence your own guest: ${commandText('alert silence', { vmid: '…' })}`,
      });
    const allNodes = (await monitored.lastSeen(alert.cluster))?.nodes.map(({ name }) => name) ?? [];
    if (alert.state !== 'open' && whyNoHabit(alert)) continue;
    // Twins that are meant to run stay so when one of them restarts.
    const isLasting = wanted.regular || alert.kind === 'guest-twin-runs';
    const scopes = scopesOf(alert, isLasting ? 'regular' : 'once', allNodes);
    found.push(...scopes.map((scope) => ({ cluster: alert.cluster, scope })));
    const states = scopes.flatMap(({ accepted = [] }) => accepted);
    delays.push(...states.flatMap((state) => describeHiddenCrash(state, alert, context.clock.now()) ?? []));
  }
  if (found.length === 0)
    refuse(
      `Alert ${named.id} has already ended, and ${whyNoHabit(named) ?? 'left nothing to accept'}`,
      'if it happens again, use the new alert',
    );
  if (!wanted.regular && alerts.every(({ state }) => state !== 'open'))
    refuse(`Alert ${named.id} has already ended`, 'nothing to do. If it happens regularly, add regular:yes');
  if (wanted.regular && found.every(({ scope }) => scope.closes))
    refuse('This alert is about a past event, so it can only be closed', 'leave out regular:');
  if (wanted.for !== undefined && found.every(({ scope }) => scope.closes))
    refuse(
      'This alert is about a past event, so it can only be closed',
      `leave out ${wanted.until ? 'until' : 'for'}: and give a reason:`,
    );

  const subjects = found.map(({ cluster, scope: { accepted: _, ...subject } }) => ({ cluster, ...subject }));
  const replaced = await findReplaced(found, context);
  const id = replaced ?? silenceId({ subjects, seconds: wanted.until ?? wanted.for ?? null });
  const clustersOf = (some: readonly Incident[]) => [...new Set(some.map(({ cluster }) => cluster))];
  const leftOut = clustersOf(onCard).filter((name) => denied.includes(name));
  // The card of an alert that has ended names the recovery, and not the problem.
  const [ended] = named.state === 'open' ? [] : membersOf(withoutAges(named));
  const { title } = ended ?? (await monitored.alerts.card(withoutAges(named)));
  const facts = clustersOf(onCard).length > 1 ? clusterFacts(clustersOf(alerts), leftOut) : [];
  const delay = linesAtMost([...new Set(delays)], 3).join('; ');
  return {
    id,
    what: `“${cardTextAsString(title)}”`,
    records: found.map((record, index) => ({ ...record, key: index === 0 ? id : `${id}/${index}` })),
    isHeld: alerts.every(({ heldFor }) => heldFor === 'silenced'),
    facts: delay ? [{ label: 'Can hide a crash', value: delay, stands: 'in-summary' }, ...facts] : facts,
    guests: alerts.flatMap((alert) =>
      problemsOfAlert(alert, []).flatMap(({ vmid, isOfGuest }) =>
        vmid && isOfGuest ? { cluster: alert.cluster, vmid } : [],
      ),
    ),
  };
}

/** Finds the id of an earlier declaration of the same habit, which may have another end. */
async function findReplaced(found: readonly { cluster: string; scope: Scope }[], { kept, clock }: PlanContext) {
  const [only, ...others] = found;
  if (!only || others.length > 0) return undefined;
  const isReplaced = (old: AcceptedState) =>
    old.declared === 'regular' && only.scope.accepted?.some((state) => replaces(state, old));
  for (const { id, accepted = [], ...subject } of await readActiveSilences(kept, only.cluster, clock.now())) {
    const isSame = describeSilence(subject) === describeSilence(only.scope) && accepted.length > 0;
    if (isSame && accepted.every(isReplaced) && (await readSilenceRecords(kept, id)).length === 1) return id;
  }
  return undefined;
}

const isPast = (news: News): boolean => isAboutPastEvent({ news: [news] });
const membersOf = (alert: Incident): News[] => [
  ...new Set(problemsOfAlert(alert, []).flatMap(({ news }) => news ?? [])),
];
const keysOf = (members: readonly News[]): string[] => [...new Set(members.map(({ incident }) => incident))].sort();

/** It changes when something happens again, which whoever agreed to close the alert has not seen. */
export const pastEventsOf = (alert: Incident): string[] =>
  membersOf(alert)
    .filter(isPast)
    .map(({ incident, startedAt, at }) => `${incident}@${startedAt ?? at ?? 0}`);

/** Each member gets its own subject, since a habit does not bring the same ones together every time. */
function scopesOf(alert: Incident, declared: 'once' | 'regular', allNodes: readonly string[]): Scope[] {
  const members = membersOf(alert);
  const subjects = keysOf(members.filter((news) => !isPast(news))).map((key) =>
    subjectOfAlert({ news: alert.news.filter(({ incident }) => incident === key) }, allNodes),
  );
  const lasting = [...new Map(subjects.filter(({ alerts }) => !alerts).map((one) => [silenceId(one), one])).values()];
  const keys = subjects.flatMap(({ alerts = [] }) => alerts);
  if (keys.length > 0) lasting.push({ alerts: keys });
  const scopes = lasting.map(
    (subject): Scope => ({ ...subject, accepted: acceptedStates(subject, [alert], declared, allNodes) }),
  );
  const past = keysOf(members.filter(isPast));
  return past.length > 0 && alert.state === 'open' ? [...scopes, { alerts: past, closes: alert.id }] : scopes;
}

function refuse(why: string, next: string): never {
  return fail('bad-input', { what: NOT_SILENCED, why, next });
}

export function assertSilenceable(kind: string | undefined): void {
  if (NEWS_KINDS.some((known) => known === kind && kindHasTrait(known, 'unsilenceable')))
    refuse('This kind of alert cannot be silenced, because data is about to be lost', 'do what its card says');
}
