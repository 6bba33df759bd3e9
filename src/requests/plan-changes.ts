import type { Card } from '../core/card.ts';
import type { ChangedGuest } from '../core/changes/change.ts';
import type { ChangeCommand } from '../core/command.ts';
import { canonical } from '../core/json.ts';
import type { Plan } from '../core/plan.ts';
import { guestLabel } from '../core/pve/operations.ts';
import { wordsOf } from '../core/text/said.ts';
import { guestChanges } from './guest-changes.ts';

/** What a plan does otherwise than the one before it, for people who have read that one. */

/** One line each; the rest is counted. */
const MOST = 4;
/** Longer values are lists and hashes, which nobody compares by eye. */
const LONGEST = 60;

export function planChanges(
  command: Pick<ChangeCommand, 'preview'>,
  before: Plan,
  now: Plan,
  label: (guest: ChangedGuest) => string = guestLabel,
): readonly string[] {
  // Ages and free space differ each time and decide nothing.
  const shown = (plan: Plan) => clausesOf(command.preview({ ...plan, observations: now.observations }));
  const found = [
    () => compared(shown(before), shown(now)),
    // An earlier version has stored other values for the same plan.
    () => (before.guests ? compared(intentOf(before), intentOf(now)) : []),
    () => compared(stepsOf(before), stepsOf(now)),
  ];
  const onCard = found.map((look) => look()).find(({ length }) => length > 0) ?? [];
  const changes = [...guestChanges(before, now, label), ...onCard];
  const more = changes.length - MOST;
  return more > 1 ? [...changes.slice(0, MOST), `and ${more} more changes`] : changes;
}

function compared(before: readonly string[], now: readonly string[]): readonly string[] {
  const added = now.filter((one) => !before.includes(one));
  const gone = before.filter((one) => !now.includes(one));
  if (added.length === gone.length) return added.map((one, n) => `${one} instead of ${gone[n]!}`);
  return [...added.map((one) => `new: ${one}`), ...gone.map((one) => `no longer: ${one}`)];
}

/** `1 core, 8 GiB disk. No HA.` says three things. */
function clausesOf({ facts = [], lines = [], title }: Card): readonly string[] {
  const texts = [title, ...lines.map(wordsOf), ...facts.map(({ label, value }) => `${label}: ${wordsOf(value)}`)];
  return texts.flatMap((text) => text.split(/, |(?<=[.;]) /)).map((clause) => clause.replace(/[.;]$/, ''));
}

function intentOf({ intent }: Plan): readonly string[] {
  return Object.entries(intent).flatMap(([name, value]) => {
    const text = typeof value === 'string' ? value : canonical(value);
    const words = name.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
    return text.length > LONGEST ? [] : [`${words} ${text}`];
  });
}

const stepsOf = ({ steps }: Plan): readonly string[] => steps.map(({ says }) => says);
