import type { GuestDetail } from '../../src/core/cluster.ts';
import { defineCommand, type PlanBody, type PlanContext } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import type { PlannedStep, Risk } from '../../src/core/plan.ts';
import { scheduleText } from '../../src/core/pve/calendar-event.ts';
import { addToHa, haStep, removeFromHa } from '../../src/core/pve/ha-operations.ts';
import { guestLabel } from '../../src/core/pve/operations.ts';
import { guestTarget, previewCard, resultCard } from '../parts/cards.ts';
import { reachable } from '../parts/checks.ts';
import { failover, type Holdings, homeText, readWithHoldings } from '../parts/failover.ts';
import { guest, homeOptions } from '../parts/options.ts';
import { haSid } from '../parts/risks.ts';
import { haDoer, notMigrating, outlivesItsNode, rehearsed } from './parts/doer.ts';
import {
  causing,
  groupFor,
  type HaIntent,
  type HomeWish,
  homeFor,
  moveByHa,
  ruleSteps,
  sparesNewerData,
} from './parts/home.ts';

export const haAdd = defineCommand({
  name: 'ha add',
  summary: 'Put a guest under HA: when its node fails, it starts on another one that has its disks',
  examples: ['ha add 103', 'ha add vmid:103 nodes:ovh1,ovh3 strict:yes'],
  options: { vmid: guest, ...homeOptions },
  positional: ['vmid'],
  action: 'ha.add',
  aliases: ['ha-manager add {vmid}', 'ha-manager add ct:{vmid}', 'ha-manager add vm:{vmid}'],
  risk: 'disruptive',
  version: 1,
  plan,
  preview: (plan) =>
    previewCard(plan, [
      `It stays ${plan.intent.state === 'stopped' ? 'stopped' : 'as it is, without a restart'}.`,
      `HA may run it on: ${plan.intent.home}.`,
    ]),
  result: (plan, run) =>
    resultCard(`Under HA: ${plan.target.id} ${plan.target.name}`, run, [
      ...plan.observations.slice(0, 1).map(({ label, value }) => `${label}: ${value}.`),
      `HA may run it on: ${plan.intent.home}.`,
    ]),
});

interface Wanted extends HomeWish {
  readonly vmid: string;
}

async function plan({ vmid, ...wish }: Wanted, context: PlanContext): Promise<PlanBody<HaIntent>> {
  const { failback = true } = wish;
  const { reader, everything } = context;
  const found = await reader.findGuest(vmid);
  const label = guestLabel(found);
  const what = `${label} was not put under HA`;
  const membership = await reader.membership();
  await reachable(found, context, what);
  const guards = [outlivesItsNode(membership, found, what)];
  const sid = haSid(found);
  const services = await everything.haServices();
  if (services.some((service) => service.sid === sid))
    fail('conflict', {
      what,
      why: 'It is under HA already',
      next: `change it: ${context.root}ha set vmid:${found.vmid} nodes:…`,
    });
  const [[detail, holdings], setup] = await Promise.all([readWithHoldings(found, everything), everything.haSetup()]);
  notMigrating(setup, what);
  const state = stateOf(detail, what);
  const home = homeFor(detail, wish, { holdings, setup }, what);
  sparesNewerData(detail, home, holdings, failback, what);
  const line = `ha-manager add ${sid} --state ${state}`;
  const doer = await haDoer(context, found, what, line);
  const group = setup.kind === 'groups' ? groupFor(detail, home, failback, setup, doer) : undefined;
  const settings = { state, ...(group ? group.settings : failback ? {} : { failback }) };
  const add = haStep('add', `Putting ${label} under HA`, addToHa(sid, settings, doer), {
    says: `Taking ${label} out of HA`,
    work: removeFromHa(sid, doer),
  });
  const steps: readonly PlannedStep[] = group ? [...group.steps, add] : [add, ...ruleSteps(detail, home, setup, doer)];
  await rehearsed(steps, context, what, line);
  const move = moveByHa(detail, home, holdings, failback);
  return {
    refusal: what,
    target: guestTarget(found, { ...(detail.mac ? { identity: detail.mac } : {}), protected: detail.protection }),
    title: `Put ${label} under HA`,
    intent: { node: found.node, vmid: found.vmid, state, home: homeText(home), failback },
    guards: [...guards, { code: 'not-in-ha', says: 'it is not under HA' }],
    observations: outlook(detail, failover(detail, home, holdings).to, holdings),
    risks: [
      ...move.risks,
      ...(services.some(({ node, requested }) => node === found.node && requested !== 'ignored')
        ? []
        : firstThere(found.node)),
    ],
    steps: causing(steps, move.causes),
    reserves: [],
    locks: [`guest/${reader.name}/${found.vmid}`, `ha/${reader.name}`],
  };
}

/** By itself Proxmox starts a stopped guest that comes under HA. */
function stateOf({ status }: GuestDetail, what: string): string {
  if (status === 'stopped') return 'stopped';
  if (status !== 'unknown') return 'started';
  return fail('unavailable', { what, why: 'Its node does not report whether it runs', next: 'try again in a minute' });
}

/** The first observation, which the result repeats. */
function outlook({ vmid, node }: GuestDetail, to: readonly string[], { jobs }: Holdings) {
  const own = jobs.filter(({ guest, target, removing }) => guest === vmid && to.includes(target) && !removing);
  const loses = own[0] ? `; changes since the last replication (${scheduleText(own[0].schedule)}) are lost` : '';
  const says =
    to.length > 0 ? `starts on ${to.join(' or ')} after about 2 min${loses}` : `stays down until ${node} is back`;
  return [{ label: `If ${node} fails`, value: says }];
}

/** HA arms the watchdog of a node with its first guest there. */
const firstThere = (node: string): readonly Risk[] => [
  {
    code: 'ha-first-on-node',
    says: `It is the first guest under HA on ${node}: from now on ${node} resets itself, with all its guests, after 60 s without quorum.`,
  },
];
