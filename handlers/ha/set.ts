import type { GuestDetail, HaHome, HaService, HaSetup } from '../../src/core/cluster.ts';
import { defineCommand, type PlanBody, type PlanContext } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import type { Plan, PlannedStep, Risk } from '../../src/core/plan.ts';
import { type HaDoer, type HaSettings, haStep, setInHa } from '../../src/core/pve/ha-operations.ts';
import { guestLabel } from '../../src/core/pve/operations.ts';
import { guestTarget, previewCard, resultCard } from '../parts/cards.ts';
import { reachable } from '../parts/checks.ts';
import { failover, type Home, homeText, readWithHoldings } from '../parts/failover.ts';
import { guest, haState, homeOptions, optional } from '../parts/options.ts';
import { haSid } from '../parts/risks.ts';
import { haDoer, notMigrating, rehearsed } from './parts/doer.ts';
import {
  agreesWithNeighbours,
  causing,
  currentRule,
  groupFor,
  type HaIntent,
  type HomeWish,
  homeFor,
  moveByHa,
  mustBeEqual,
  ruleSteps,
  sparesNewerData,
} from './parts/home.ts';

export const haSet = defineCommand({
  name: 'ha set',
  summary: 'Change on which nodes HA may run a guest, or whether HA keeps it started',
  examples: ['ha set vmid:103 nodes:ovh1,ovh3 strict:yes', 'ha set vmid:103 state:started'],
  options: { vmid: guest, ...homeOptions, state: optional(haState) },
  positional: ['vmid'],
  action: 'ha.set',
  aliases: [
    'ha-manager set {vmid} --state {state}',
    'ha-manager set ct:{vmid} --state {state}',
    'ha-manager set vm:{vmid} --state {state}',
  ],
  risk: 'disruptive',
  version: 1,
  plan,
  preview: (plan) => previewCard(plan, changes(plan)),
  result: (plan, run) => resultCard(`HA changed: ${plan.target.id} ${plan.target.name}`, run, changes(plan)),
});

const changes = ({ intent }: Plan<HaIntent>): readonly string[] => [
  `HA may run it on: ${intent.home}.`,
  STATES[intent.state] ?? '',
  `When a node that it prefers is back, ${intent.failback ? 'HA moves it there again' : 'it stays where it is'}.`,
];

const STATES: Readonly<Record<string, string | undefined>> = {
  started: 'HA keeps it running.',
  stopped: 'HA keeps it stopped.',
  disabled: 'HA stops it and forgets its errors.',
  ignored: 'HA leaves it alone: if its node fails, it stays down.',
};

const EQUAL = 'Proxmox allows that for no guest that a rule keeps apart from others, or together with them';

interface Wanted extends HomeWish {
  readonly vmid: string;
  readonly state?: 'started' | 'stopped' | 'disabled' | 'ignored' | undefined;
}

async function plan({ vmid, state, ...wish }: Wanted, context: PlanContext): Promise<PlanBody<HaIntent>> {
  const { failback } = wish;
  const { reader, everything, root } = context;
  const found = await reader.findGuest(vmid);
  const label = guestLabel(found);
  const sid = haSid(found);
  const what = `HA of ${label} was not changed`;
  await reachable(found, context, what);
  const [services, homes, setup] = await Promise.all([
    everything.haServices(),
    everything.haHomes(),
    everything.haSetup(),
  ]);
  const service = services.find((each) => each.sid === sid);
  const now = homes.find((each) => each.sid === sid);
  if (!service || !now)
    return fail('conflict', { what, why: 'It is not under HA', next: `${root}ha add vmid:${found.vmid}` });
  notMigrating(setup, what);
  if (failback === undefined && state === undefined && wish.nodes === undefined && wish.strict === undefined)
    fail('bad-input', { what, why: 'Nothing to change was named', next: 'give nodes:, strict:, failback: or state:' });
  const wanted = stateFor(service, state, what, root);
  const [detail, holdings] = await readWithHoldings(found, everything);
  const home = homeFor(detail, wish, { holdings, setup, now }, what);
  agreesWithNeighbours(home, now, homes, what);
  const back = failback ?? now.failback;
  // What HA sees to already, no order to stop it may be refused for.
  const draws = wish.nodes !== undefined || wish.strict !== undefined || failback === true;
  if (draws && wanted.after !== 'ignored') sparesNewerData(detail, home, holdings, back, what);
  const line = `ha-manager set ${sid} --state ${wanted.after}`;
  const doer = await haDoer(context, found, what, line);
  if (setup.kind === 'groups' && failback !== undefined && home.nodes.length === 0)
    fail('bad-input', {
      what,
      why: 'Without preferred nodes there is nowhere to move back to',
      next: 'name them: nodes:…',
    });
  const steps = stepsOf({ detail, home, back, now, state: wanted }, setup, doer, label);
  if (steps.length === 0) fail('conflict', { what, why: 'It is so already', next: 'nothing to do' });
  await rehearsed(steps, context, what, line);
  const to = failover(detail, home, holdings).to;
  const move = wanted.after === 'started' ? moveByHa(detail, home, holdings, back) : { risks: [], causes: [] };
  // With groups the failback of a guest is that of its group, so no call names both.
  const isOfGroup = setup.kind === 'groups' && back !== now.failback;
  const ofGroup = isOfGroup ? [{ kind: 'ha', how: 'set', vmid: found.vmid, failback: back } as const] : [];
  const isLevelled = mustBeEqual(now) && (wish.nodes?.length ?? 0) > 1;
  return {
    refusal: what,
    target: guestTarget(found, { ...(detail.mac ? { identity: detail.mac } : {}), protected: detail.protection }),
    title: `Change HA of ${label}`,
    intent: { node: found.node, vmid: found.vmid, state: wanted.after, home: homeText(home), failback: back },
    guards: [{ code: 'in-ha', says: 'it is under HA' }],
    observations: [
      { label: 'So far', value: `${wanted.before}; ${homeText(now)}` },
      {
        label: `If ${found.node} fails`,
        value: to.length > 0 ? `HA takes it to ${to.join(' or ')}` : `it stays down until ${found.node} is back`,
      },
      ...(isLevelled ? [{ label: 'No node is preferred', value: EQUAL }] : []),
    ],
    risks: [...move.risks, ...stateRisks(wanted.after, wanted.before, detail.status), ...togetherRisks(now)],
    steps: causing(steps, [...move.causes, ...ofGroup]),
    reserves: [],
    locks: [`guest/${reader.name}/${found.vmid}`, `ha/${reader.name}`],
  };
}

interface Change {
  readonly detail: GuestDetail;
  readonly home: Home;
  /** Failback. */
  readonly back: boolean;
  readonly now: HaHome;
  readonly state: { readonly before: string; readonly after: string };
}

function stepsOf(
  { detail, home, back, now, state }: Change,
  setup: HaSetup,
  doer: HaDoer,
  label: string,
): readonly PlannedStep[] {
  const { sid } = now;
  const group = setup.kind === 'groups' ? groupFor(detail, home, back, setup, doer) : undefined;
  const settings: HaSettings = {
    ...(state.after === state.before ? {} : { state: state.after }),
    ...(group ? group.settings : back === now.failback ? {} : { failback: back }),
  };
  const before: HaSettings = {
    ...(settings.state === undefined ? {} : { state: state.before }),
    ...(settings.failback === undefined ? {} : { failback: now.failback }),
    ...(settings.group === undefined ? {} : { group: currentRule(setup, sid)?.name ?? null }),
  };
  const set = haStep('set', `Changing what HA does with ${label}`, setInHa(sid, settings, doer), {
    says: `Restoring what HA did with ${label}`,
    work: setInHa(sid, before, doer),
  });
  return [
    ...(group ? group.steps : ruleSteps(detail, home, setup, doer)),
    ...(Object.keys(settings).length > 0 ? [set] : []),
  ];
}

/** A guest that HA gave up on takes no order before its error is cleared. */
function stateFor(
  { sid, requested, crmState, state: shown }: HaService,
  state: string | undefined,
  what: string,
  root: string,
): { readonly before: string; readonly after: string } {
  const before = requested === undefined || requested === 'enabled' ? 'started' : requested;
  if ((crmState === 'error' || shown === 'error') && state !== 'disabled')
    fail('conflict', {
      what,
      why: 'HA gave up on it (state "error") and ignores every other command',
      next: `find the cause, then ${root}ha set vmid:${sid.slice(3)} state:disabled, and after that state:started`,
    });
  return { before, after: state ?? before };
}

function stateRisks(after: string, before: string, status: string): readonly Risk[] {
  if (after === before) return [];
  if ((after === 'stopped' || after === 'disabled') && status !== 'stopped')
    return [{ code: 'ha-stops', says: 'HA shuts it down now.' }];
  if (after === 'started' && status === 'stopped') return [{ code: 'ha-starts', says: 'HA starts it now.' }];
  return after === 'ignored' ? [{ code: 'ha-ignores', says: 'If its node fails, it stays down.' }] : [];
}

const togetherRisks = ({ together }: HaHome): readonly Risk[] =>
  together.length > 0
    ? [{ code: 'ha-together', says: 'HA moves along with it the guests that a rule keeps together with it.' }]
    : [];
