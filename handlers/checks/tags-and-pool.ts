import type { ChangeOf, GuestAction } from '../../src/core/changes/change.ts';
import { defineCheck } from '../../src/core/changes/check.ts';
import { disruptive, labelsAfter, routine } from '../../src/core/changes/guest-actions.ts';
import { type GuestLabels, isProductionTag, PRODUCTION_DANGER } from '../../src/core/cluster/guests.ts';
import type { PlanDangerCode } from '../../src/core/plans/danger-codes.ts';
import { type Defaults, GUEST_RULES } from '../../src/core/site/house-rules.ts';
import { exceptionTag } from '../../src/core/site/rule-exceptions.ts';
import { findIgnoringTag, GUEST_CHECKS } from '../../src/core/systems/systems.ts';
import { SNAPSHOT_CLASSES, snapshotRetentionOf } from '../snapshot/schedule/retention.ts';

/** What a guest loses, and the action whose policies hold for that. */
interface Loss {
  readonly code: PlanDangerCode;
  readonly says: string;
  readonly countsAs: readonly GuestAction[];
}

/** The config chooses guests by tag and pool for snapshots and alerts. A guest drops out of these without any error. */
export const tagsAndPoolCheck = defineCheck({
  name: 'tags-and-pool',
  kinds: ['configure', 'pool'],
  concerns: (change: ChangeOf<'configure' | 'pool'>) => change.kind === 'pool' || 'tags' in change.values,
  async inspect(changes, context) {
    const { defaults } = context;
    const found = [...Map.groupBy(changes, ({ vmid }) => vmid)].flatMap(([vmid, ofGuest]) => {
      const guest = context.configured(vmid) ?? context.guest(vmid);
      const wanted = guest && labelsAfter(guest, ofGuest);
      if (!guest || !wanted) return [];
      const [before, after] = [inLowerCase(guest), inLowerCase(wanted)];
      const losses = [
        ...productionLosses(before, after),
        ...snapshotLosses(vmid, before, after, defaults),
        ...alertLosses(before, after, defaults),
      ];
      return losses.map((loss) => ({ ...loss, guest }));
    });
    // Whichever command exempts a guest from a house rule, the policies of `rules except` hold.
    const exempted = changes.flatMap((change) => {
      const guest = context.configured(change.vmid) ?? context.guest(change.vmid);
      const gained =
        guest && labelsAfter(guest, [change])?.tags.filter((tag) => !inLowerCase(guest).tags.includes(tag));
      return guest && gained?.some((tag) => EXCEPTION_TAGS.includes(tag)) ? { ...routine('rules.except'), guest } : [];
    });
    return {
      risks: found.map(({ code, says, guest }) => ({ code, says, vmid: guest.vmid })),
      actions: [
        ...found.flatMap(({ countsAs, guest }) => countsAs.map((action) => ({ ...action, guest }))),
        ...exempted,
      ],
    };
  },
});

const EXCEPTION_TAGS = GUEST_RULES.map(exceptionTag);

const inLowerCase = ({ tags, pool }: GuestLabels): GuestLabels => ({
  tags: tags.map((tag) => tag.toLowerCase()),
  pool,
});

const NO_ROUTINE = disruptive('guest.set');

function productionLosses(before: GuestLabels, after: GuestLabels): readonly Loss[] {
  if (!before.tags.some(isProductionTag) || after.tags.some(isProductionTag)) return [];
  const says = 'The guest no longer counts as production, so plans stop warning about it.';
  return [{ code: PRODUCTION_DANGER, says, countsAs: [NO_ROUTINE] }];
}

function snapshotLosses(vmid: number, before: GuestLabels, after: GuestLabels, { snapshots }: Defaults): Loss[] {
  const [old = {}, kept = {}] = [before, after].map(({ tags }) => snapshotRetentionOf({ vmid, tags }, snapshots));
  const fewer = SNAPSHOT_CLASSES.filter((kind) => (kept[kind] ?? 0) < (old[kind] ?? 0));
  if (fewer.length === 0) return [];
  const fate = fewer.some((kind) => kept[kind] === undefined) ? 'end' : 'are kept for less time';
  const says = `The guest’s scheduled snapshots ${fate} (${fewer.join(', ')}).`;
  return [{ code: 'fewer-snapshots', says, countsAs: [NO_ROUTINE] }];
}

/** These have no end, as a silence has, so the policies of `alert silence` are the least that holds. */
function alertLosses(before: GuestLabels, after: GuestLabels, { alertChoices }: Defaults): readonly Loss[] {
  const { byTag = {}, serviceTags = [], routes = [] } = alertChoices ?? {};
  const ignored = ({ tags }: GuestLabels) => GUEST_CHECKS.filter((check) => findIgnoringTag(check, tags, byTag));
  const countsAs = [routine('alert.silence')];
  const losses: Loss[] = [];

  const ended = new Set(ignored(after)).difference(new Set(ignored(before)));
  if (serviceTags.some((tag) => before.tags.includes(tag) && !after.tags.includes(tag))) ended.add('services');
  const subjects = [...ended].map((check) => (check === 'backup' ? 'missing backup job' : check));
  if (ended.size > 0)
    losses.push({ code: 'alerts-end', says: `Alerts end for the guest’s ${subjects.join(', ')}.`, countsAs });

  const changedTags = [...new Set(before.tags).symmetricDifference(new Set(after.tags))];
  if (changedTags.some((tag) => (byTag[tag]?.diskFull ?? byTag[tag]?.copyTooOld) !== undefined))
    losses.push({ code: 'alert-limits', says: 'The guest’s alerts get different limits.', countsAs });

  const isRouted = ({ tags, pool = '' }: GuestLabels, route: (typeof routes)[number]) =>
    route.pools.includes(pool) || route.tags.some((tag) => tags.includes(tag));
  if (routes.some((route) => isRouted(before, route) && !isRouted(after, route))) {
    const says = 'A channel or pager no longer gets the guest’s alerts.';
    losses.push({ code: 'alert-route-ends', says, countsAs: [...countsAs, NO_ROUTINE] });
  }
  return losses;
}
