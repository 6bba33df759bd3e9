import { defineCommand, type PlanBody, type PlanContext } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import { stampTime } from '../../src/core/plan.ts';
import { recordStep } from '../../src/core/pve/node-operations.ts';
import { previewCard, resultCard } from '../parts/cards.ts';
import { stampText } from '../parts/time-limits.ts';
import { byHand, cephLock, dangerOf, flagStep, NO_CEPH, NOOUT, nooutOf } from './parts/flag.ts';

const AS_USUAL = 'Ceph again makes new copies of the data on disks that stay down.';

type UnsetIntent = {
  /** Ceph has the flag; otherwise only the record of its end is left. */
  readonly set: boolean;
  readonly until: string | null;
  readonly through: string | null;
};

export const cephUnset = defineCommand({
  name: 'ceph unset',
  aliases: ['ceph osd unset noout'],
  summary: 'Unset noout, so that Ceph again copies the data of disks that are down',
  examples: ['ceph unset'],
  options: {},
  action: 'ceph.unset',
  risk: 'disruptive',
  version: 1,
  plan: (_, context): Promise<PlanBody<UnsetIntent>> => plan(context),
  preview: (plan) =>
    previewCard(plan, [plan.intent.set ? AS_USUAL : 'Only its end is removed from the records of Bascule.']),
  result: ({ intent, cluster }, run) =>
    intent.set
      ? resultCard(`Ceph noout is unset on cluster ${cluster}`, run, [AS_USUAL])
      : resultCard(`End of Ceph noout removed on cluster ${cluster}`, run, ['Nothing was changed in Ceph.']),
});

async function plan(context: PlanContext): Promise<PlanBody<UnsetIntent>> {
  const { clock, kept, reader, zone } = context;
  const what = 'Nothing was changed';
  const cluster = reader.name;
  const [ceph, before] = await Promise.all([reader.ceph(), nooutOf(kept, cluster)]);
  if (!ceph && !before)
    fail('not-found', { what, why: NO_CEPH, next: `on a node with Ceph, as root: ${byHand(false)}` });
  if (!ceph?.noout && !before) fail('conflict', { what, why: 'noout is not set', next: 'nothing to do' });
  const flag = ceph?.noout ? await flagStep(false, context, what) : undefined;
  const danger = dangerOf(ceph);
  const hasEnded = before !== undefined && stampTime(before.until) <= clock.now();
  const forget =
    before &&
    recordStep({ shelf: NOOUT, key: cluster, value: null }, before, {
      name: 'end',
      says: 'Removing the record of its end',
    });
  return {
    target: { kind: 'cluster', id: cluster, name: cluster },
    title: `Unset Ceph noout on cluster ${cluster}`,
    intent: { set: flag !== undefined, until: before?.until ?? null, through: flag?.through ?? null },
    guards: [],
    observations: before ? [{ label: 'Set', value: `until ${stampText(before.until, zone)}, by ${before.by}` }] : [],
    // The schedule may only ask for a plan with `ended`.
    risks: danger
      ? [danger]
      : hasEnded && context.asker.automation
        ? [{ code: 'ended', says: 'Its time has ended.' }]
        : [],
    steps: [flag?.step, forget].flatMap((step) => step ?? []),
    reserves: [],
    locks: [cephLock(cluster)],
  };
}
