import type { GuestDetail } from '../../src/core/cluster.ts';
import { defineCommand, type PlanBody, type PlanContext } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import type { PlannedStep, Risk } from '../../src/core/plan.ts';
import { scheduleText } from '../../src/core/pve/calendar-event.ts';
import { addToHa, haStep, removeFromHa } from '../../src/core/pve/ha-operations.ts';
import { guestLabel } from '../../src/core/pve/operations.ts';
import { guestTarget, intentText, previewCard, resultCard } from '../parts/cards.ts';
import { reachable } from '../parts/checks.ts';
import { failover, type Holdings, homeText, landings, readHoldings } from '../parts/failover.ts';
import { guest, homeOptions } from '../parts/options.ts';
import { haSid } from '../parts/risks.ts';
import { haDoer, notMigrating, outlivesItsNode, rehearsed } from './parts/doer.ts';
import { groupFor, type HomeWish, homeFor, homeRisks, ruleSteps, sparesNewerData } from './parts/home.ts';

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
  plan: (wanted, context) => plan(wanted, context),
  preview: (plan) =>
    previewCard(plan, [
      `It stays ${intentText(plan, 'state') === 'stopped' ? 'stopped' : 'as it is, without a restart'}.`,
      `HA may run it on: ${intentText(plan, 'home')}.`,
    ]),
  result: (plan, run) =>
    resultCard(`Under HA: ${plan.target.id} ${plan.target.name}`, run, [
      ...plan.observations
        .filter(({ label }) => label.startsWith('If '))
        .map(({ label, value }) => `${label}: ${value}.`),
      `HA may run it on: ${intentText(plan, 'home')}.`,
    ]),
});

interface Wanted extends HomeWish {
  readonly vmid: string;
  readonly failback?: boolean | undefined;
}

async function plan({ vmid, failback = true, ...wish }: Wanted, context: PlanContext): Promise<PlanBody> {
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
  const [detail, holdings, setup] = await Promise.all([
    reader.guestDetail(found),
    readHoldings(everything, [found.node]),
    everything.haSetup(),
  ]);
  notMigrating(setup, what);
  canRunElsewhere(detail, holdings, context, what);
  const state = stateOf(detail, what);
  const home = homeFor(detail, wish, holdings, what);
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
  return {
    refusal: what,
    target: guestTarget(found, { ...(detail.mac ? { identity: detail.mac } : {}), protected: detail.protection }),
    title: `Put ${label} under HA`,
    intent: { node: found.node, vmid: found.vmid, state, home: homeText(home), failback },
    guards: [...guards, { code: 'not-in-ha', says: 'it is not under HA' }],
    observations: outlook(detail, failover(detail, home, holdings).to, holdings),
    risks: [
      ...homeRisks(detail, home, holdings, failback),
      ...(services.some(({ node, requested }) => node === found.node && requested !== 'ignored')
        ? []
        : firstThere(found.node)),
    ],
    steps,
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

function canRunElsewhere(guest: GuestDetail, holdings: Holdings, { root }: PlanContext, what: string): void {
  const others = landings(guest, holdings).filter(({ node }) => node !== guest.node);
  const first = others.find(({ lacks }) => lacks?.paused) ?? others[0];
  if (!first?.lacks || others.some(({ lacks }) => !lacks)) return;
  const { kind, paused, why } = first.lacks;
  const target = holdings.nodes.find(({ name, online }) => online && name !== guest.node)?.name ?? first.node;
  const next = {
    disk: paused
      ? `copy what only ${first.node} may still have, then ${root}replication enable job:${paused}`
      : `replicate it first: ${root}replication add vmid:${guest.vmid} target:${target}`,
    storage: 'move its disks to a storage that several nodes have',
    mount: 'if every node has the same folder, add shared=1 to that mount point',
    medium: 'set that drive to "no media" in Proxmox',
    device: 'use a mapped device, or leave it without HA',
  }[kind];
  fail('conflict', { what, why: `It can run only on ${guest.node}: ${why}`, next });
}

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
