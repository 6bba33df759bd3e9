import type { ChangedGuest } from '../../core/changes/change.ts';
import type { ChangeCommand, PlanPreview } from '../../core/commands/command.ts';
import { membersOfPlan } from '../../core/plans/members.ts';
import type { Plan } from '../../core/plans/plan.ts';
import { guestLabel } from '../../core/pve/guest-label.ts';
import { cardTextAsString } from '../../core/text/card-text.ts';
import { formatIsoDateTime } from '../../core/text/format.ts';
import { sayOnce } from '../../core/text/say-once.ts';
import { describeGuestChanges } from './guest-changes.ts';

/** Each change gets a line, up to this number. The rest is only counted. */
const MAX_CHANGES = 4;
/** Longer values are lists and hashes, which nobody compares by eye. */
const MAX_VALUE_LENGTH = 60;

/** Describes how a plan differs from the one before it, for people who have read that one. */
export function describePlanChanges(
  command: Pick<ChangeCommand, 'preview'>,
  before: Plan,
  now: Plan,
  label: (guest: ChangedGuest) => string = guestLabel,
): readonly string[] {
  const changes = [...describeGuestChanges(before, now, label), ...differencesByGuest(command, before, now)];
  const surplus = changes.length - MAX_CHANGES;
  if (surplus <= 1) return changes;
  return [...changes.slice(0, MAX_CHANGES), `and ${surplus} more changes`];
}

function differencesByGuest(command: Pick<ChangeCommand, 'preview'>, before: Plan, now: Plan): readonly string[] {
  if (!before.members && !now.members) return clearestDifferences(command, before, now);
  const earlier = new Map(membersOfPlan(before).map(({ plan }) => [plan.target.vmid, plan]));
  const members = membersOfPlan(now);
  const texts = members.flatMap(({ plan }) => {
    const old = earlier.get(plan.target.vmid);
    if (old?.command !== plan.command) return [];
    return clearestDifferences(command, old, plan).map((says) => ({ guest: plan.target, says }));
  });
  return sayOnce(texts, members.length).map(cardTextAsString);
}

/** The words on the card come first. Where they are the same, the intents are compared, and then the steps. */
function clearestDifferences(command: Pick<ChangeCommand, 'preview'>, before: Plan, now: Plan): readonly string[] {
  // Both previews get the same observations, since ages and free space differ each time and decide nothing.
  const previewClauses = (plan: Plan) => clausesOf(command.preview({ ...plan, observations: now.observations }));
  const onCard = compare(previewClauses(before), previewClauses(now));
  if (onCard.length > 0) return onCard;
  // A plan without guests is from an earlier version, which stored other values for the same plan.
  if (before.guests) {
    const inIntent = compare(intentPhrases(before), intentPhrases(now));
    if (inIntent.length > 0) return inIntent;
  }
  return compare(stepPhrases(before), stepPhrases(now));
}

function compare(before: readonly string[], now: readonly string[]): readonly string[] {
  const added = now.filter((phrase) => !before.includes(phrase));
  const removed = before.filter((phrase) => !now.includes(phrase));
  if (added.length === removed.length) return added.map((phrase, index) => `${phrase} instead of ${removed[index]!}`);
  return [...added.map((phrase) => `new: ${phrase}`), ...removed.map((phrase) => `no longer: ${phrase}`)];
}

/** Splits the words of a card into clauses: `1 core, 8 GiB disk. No HA.` has three. */
function clausesOf({ dangers = [], facts = [], lines = [], summary, title }: PlanPreview): readonly string[] {
  const texts = [
    title,
    ...[...(summary ? [summary] : []), ...dangers.map(({ says }) => says), ...lines].map(cardTextAsString),
    ...facts.map(({ label, value }) => `${label}: ${cardTextAsString(value)}`),
  ];
  return texts.flatMap((text) => text.split(/, |(?<=[.;]) /)).map((clause) => clause.replace(/[.;]$/, ''));
}

function intentPhrases({ intent }: Plan): readonly string[] {
  return Object.entries(intent).flatMap(([name, value]) => {
    // The earlier plan comes from the store, which keeps no such field.
    if (value === undefined) return [];
    // This tells a snapshot from a later one of the same name, and nobody can read it as a number.
    if (name === 'at' && typeof value === 'number') return [`the one of ${formatIsoDateTime(value * 1000, 'UTC')} UTC`];
    const words = name.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
    if (typeof value === 'boolean') return [value ? words : `not ${words}`];
    const text = plainValue(value);
    if (!text || text.length > MAX_VALUE_LENGTH) return [];
    return [`${words} ${text}`];
  });
}

/** A record has no form that people would read, so the steps have to tell its change. */
function plainValue(value: unknown): string | undefined {
  const parts: readonly unknown[] = Array.isArray(value) ? value : [value];
  return parts.some((part) => typeof part === 'object') ? undefined : parts.join(', ');
}

const stepPhrases = ({ steps }: Plan): readonly string[] => steps.map(({ says }) => says);
