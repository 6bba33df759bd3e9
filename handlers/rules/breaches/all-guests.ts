import { toSeconds } from '../../../src/core/basics/time-units.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import { type Defaults, GUEST_RULES } from '../../../src/core/site/house-rules.ts';
import { copiedDisks, diskCopyStatusOf, wereCopiesSearched } from '../../../src/core/systems/zfs-copies.ts';
import { countOf, formatIsoDateTime } from '../../../src/core/text/format.ts';
import { inSlices } from '../../../src/core/waiting/slices.ts';
import { type RulesContext, withFixObstacles } from '../fixes/obstacles.ts';
import { type RuleFacts, readRuleFacts } from './facts.ts';
import { type CheckedGuest, checkGuestAgainstRules } from './of-guest.ts';
import { findOldSnapshots } from './old-snapshots.ts';

export interface GuestRulesReport {
  readonly facts: RuleFacts;
  /** The guest with most breaches comes first. */
  readonly checked: readonly CheckedGuest[];
  /** These lines say what could not be checked, and why. With any of them, the result is not “all is fine”. */
  readonly gaps: readonly string[];
}

/** It also finds out why a breach cannot be fixed, which takes more requests. */
export async function checkGuestRulesWithObstacles(
  context: RulesContext,
  only?: readonly Guest[],
): Promise<GuestRulesReport> {
  const report = await checkGuestRules(context, only);
  return { ...report, checked: await withFixObstacles(report.checked, report.facts.backups, context) };
}

export async function checkGuestRules(context: RulesContext, only?: readonly Guest[]): Promise<GuestRulesReport> {
  const { reader, defaults, clock, zone, copies } = context;
  const sent = (guest: Guest) =>
    diskCopyStatusOf(copiedDisks(guest, copies), toSeconds(clock.now()), wereCopiesSearched(guest, copies));
  const readSnapshots = async () =>
    findOldSnapshots(defaults.rules.snapshots ? (only ?? (await reader.guests())) : [], context);
  const [read, snapshots] = await Promise.all([
    readRuleFacts(reader, requiresReplication(defaults), only),
    readSnapshots(),
  ]);
  const facts = { ...read, sent, oldSnapshots: snapshots.byGuest };
  const today = formatIsoDateTime(clock.now(), zone).slice(0, 10);
  const all = await inSlices(facts.guests, (slice) =>
    slice.map((guest) => checkGuestAgainstRules(guest, defaults, facts, today)),
  );
  const checked = all.toSorted((a, b) => b.breaches.length - a.breaches.length || a.guest.vmid - b.guest.vmid);
  return { facts, checked, gaps: [...gapsOf(facts, defaults), ...snapshots.gaps] };
}

export const hasGuestRules = ({ rules }: Pick<Defaults, 'rules'>): boolean => GUEST_RULES.some((rule) => rules[rule]);

const requiresReplication = ({ ct, rules }: Defaults): boolean =>
  rules.replication === true && ct.replicateTo.length > 0;

function gapsOf({ backups, guests, storages, unread }: RuleFacts, defaults: Defaults): readonly string[] {
  const unreadNodes = [...new Set(guests.map(({ node }) => node))].filter((node) => !storages.has(node));
  const gaps: string[] = [];
  if (unread > 0) gaps.push(`${countOf(unread, 'guest')} could not be checked: no answer from the node.`);
  if (defaults.rules.backup && !backups) gaps.push('Backup jobs could not be checked: the token may not see them.');
  if (requiresReplication(defaults) && unreadNodes.length > 0)
    gaps.push(`Replication could not be checked on ${unreadNodes.join(', ')}: its storages could not be read.`);
  return gaps;
}
