import type { Card, CardText, Fact } from '../../../src/core/chat/card.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import type { RunRecord } from '../../../src/core/plans/request.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';
import { bold } from '../../../src/core/text/parts.ts';
import { resultCard } from '../../cards/change-cards.ts';
import type { UnmanagedKeys } from '../accounts/unmanaged-keys.ts';
import { NOT_REMOVED } from './revoke-lines.ts';

/** The result of `ssh revoke` and `person remove` is green only if nothing is left, waits or could not be checked. */

export type RevokeIntent = {
  readonly person: string;
  readonly name: string;
  /** The person cannot use Bascule afterwards. A `person remove` of an earlier version left their roles in effect. */
  readonly locksOut?: true;
  /** Plans up to 0.10.0 lack this, and say that keys “end”. */
  readonly wording?: 2;
  /** It deletes the bot's accounts whatever keys they hold. Plans up to 0.14.0 lack this, as does one's own removal. */
  readonly endsSessions?: true;
  /** Somebody has added keys to an account that it deletes, so others may be using that. */
  readonly deletesOtherKeys?: true;
  /** What the plan removes. */
  readonly ends: readonly string[];
  /** What the plan cannot remove. */
  readonly left: readonly string[];
  /** The guests that may have old keys of theirs, and could not be read. */
  readonly unchecked?: readonly string[];
  /** What the search for unrecorded keys needed, and could not read. */
  readonly unread?: readonly string[];
};

/** A plan that is made again keeps its wording, since other lines would need a new approval. */
export const wordingField = (previous: Plan<RevokeIntent> | undefined): Pick<RevokeIntent, 'wording'> =>
  previous && !previous.intent.wording ? {} : { wording: 2 };

/** Otherwise the holder would decide, by adding a key, whether their shell survives. What was approved as a lock stays one. */
export const endsSessions = (holder: string, { asker, previous }: PlanContext<RevokeIntent>): boolean =>
  !asker.schedule && asker.id !== holder && (!previous || previous.intent.endsSessions === true);

export const sessionFields = (
  ends: boolean,
  removals: readonly { readonly deletesOtherKeys?: boolean | undefined }[],
): Pick<RevokeIntent, 'endsSessions' | 'deletesOtherKeys'> =>
  ends ? { endsSessions: true, ...(removals.some((one) => one.deletesOtherKeys) && { deletesOtherKeys: true }) } : {};

/** The preview names the other way, since the jobs of such an account end with it. */
export function keepAccountLines({ intent, target }: Plan<RevokeIntent>): CardText[] {
  const keep = commandText('ssh revoke', {
    person: intent.person,
    ...(target.vmid && { vmid: target.vmid }),
    account: 'keep',
  });
  return intent.deletesOtherKeys ? [cardText`To only lock the account, so that its jobs go on: ${keep}`] : [];
}

/** An empty list is left out, so that a request of an earlier version keeps its approvals. */
export function uncheckedFields({
  unseen,
  unread,
}: Pick<UnmanagedKeys, 'unseen' | 'unread'>): Pick<RevokeIntent, 'unchecked' | 'unread'> {
  const unchecked = unseen
    .filter(({ mayHaveKeys }) => mayHaveKeys)
    .map(({ label, sign }) => (sign ? `${label} (${sign})` : label));
  return { ...(unchecked.length > 0 && { unchecked }), ...(unread.length > 0 && { unread }) };
}

export const unreadKeyFacts = (unread: readonly string[]): readonly Fact[] =>
  unread.length > 0 ? [{ label: 'Could not be read', value: unread.join(', '), stands: 'among-dangers' }] : [];

/** The stored lines are part of what people approve, so their capitals become bold only when they are shown. */
export const removalLines = ({ ends, left }: RevokeIntent): CardText[] => [
  ...ends,
  ...left.map((line) => cardText`${bold('Not removed:')} ${line.replace(NOT_REMOVED, '')}`),
];

/** The label of the guests that were not searched, whether or not anything points to them. */
export const NOT_SEARCHED = 'Not checked for keys added by hand';

type Titles = Readonly<Record<'left' | 'unchecked' | 'deferred' | 'whole', string>>;

export function revocationResult(
  { intent, observations, risks }: Plan<RevokeIntent>,
  run: RunRecord,
  titles: Titles,
): Card {
  const { name, left, unchecked, unread } = intent;
  const lines = removalLines(intent);
  for (const { isInResult, value } of observations) if (isInResult) lines.push(`Also ended: ${value}.`);
  for (const { label, value } of observations) if (label === NOT_SEARCHED) lines.push(`${label}: ${value}.`);
  if (unchecked)
    lines.push(
      `Not checked: ${unchecked.join(', ')}. Keys may be there that have no grant, as after a rollback, restore or clone.`,
      'Next: ask again once each of these runs and Bascule may enter it. A copy that nobody needs can be deleted instead.',
    );
  if (unread)
    lines.push(
      `Could not be read: ${unread.join(', ')}. Keys that are not in the bot's records may be left.`,
      'Next: ask again later.',
    );
  if (run.isOutgrown) lines.unshift('Their access changed after the approval, so some may remain. Next: ask again.');
  const warning = (title: string): Card => ({ ...resultCard(`${title}: ${name}`, run, lines), tone: 'warning' });
  if (left.length > 0) return warning(titles.left);
  if (unchecked || unread || run.isOutgrown) return warning(titles.unchecked);
  if (risks.some(({ code }) => code === 'stopped')) return warning(titles.deferred);
  return resultCard(`${titles.whole}: ${name}`, run, lines);
}
