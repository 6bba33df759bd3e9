import type { Guest, Membership } from '../../../src/core/cluster.ts';
import {
  type Answered,
  type ChangeCommand,
  defineCommand,
  type Option,
  type PlanBody,
  type PlanContext,
} from '../../../src/core/command.ts';
import { fail } from '../../../src/core/failure.ts';
import type { Plan, PlannedStep, Risk } from '../../../src/core/plan.ts';
import { cephWithout, quorumWithout } from '../../../src/core/pve/node-leaves.ts';
import { nodePowerStep, unnamedDown } from '../../../src/core/pve/node-power.ts';
import { guestLabel, startStep } from '../../../src/core/pve/operations.ts';
import { DRAINS } from '../../../src/core/records-kept.ts';
import type { RunRecord } from '../../../src/core/request.ts';
import { count, duration, span } from '../../../src/core/text/format.ts';
import { intentText, previewCard, resultCard } from '../../parts/cards.ts';
import { knownNode, online } from '../../parts/checks.ts';
import { node, optional } from '../../parts/options.ts';
import { power } from '../../parts/privileges.ts';
import { returnOffer } from './drained.ts';
import { copiesStop, down, type GuestsOn, guestsOn, nodesLock, noneBusy, noneUnclear } from './guests-on.ts';

/** Rebooting a node and switching it off, which differ in whether anybody comes back. */

type Verb = 'reboot' | 'shutdown';
type PowerOptions = { readonly node: Option<string>; readonly down: Option<boolean | undefined> };

const WORDS = {
  reboot: { order: 'Reboot', done: 'rebooted', until: 'until it is back' },
  shutdown: { order: 'Shut down', done: 'shut down', until: 'until somebody switches it on again' },
} as const;

export function nodePowerCommand(verb: Verb): ChangeCommand<PowerOptions> {
  const reboots = verb === 'reboot';
  return defineCommand<PowerOptions>({
    name: `node ${verb}`,
    summary: reboots
      ? 'Reboot a node that runs no guest, and wait until it is back'
      : 'Switch off a node that runs no guest',
    examples: [`node ${verb} ovh2`, `node ${verb} ovh2 down:yes`],
    options: { node, down: optional(down, 'Its guests may go down with it; default: no') },
    positional: ['node'],
    action: `node.${verb}`,
    aliases: [`pvesh create /nodes/{node}/status --command ${verb}`],
    // What the node does not start again by itself, the bot starts.
    privileges: [{ path: '/nodes', privileges: ['Sys.PowerMgmt'] }, ...(reboots ? power : [])],
    risk: 'disruptive',
    version: 1,
    plan: (wanted, context) => plan(verb, wanted, context),
    preview: (made) => previewCard(made, effects(verb, made)),
    result: (made, run) => (reboots ? back(made, run) : off(made, run)),
  });
}

async function plan(
  verb: Verb,
  wanted: { readonly node: string; readonly down: boolean | undefined },
  context: PlanContext,
): Promise<PlanBody> {
  const { reader } = context;
  const nodes = await reader.nodes();
  const { order, done } = WORDS[verb];
  const found = knownNode(nodes, wanted.node, `${wanted.node} was not ${done}`);
  const { name, uptime } = found;
  const what = `${name} was not ${done}`;
  const membership = await reader.membership();
  const guards = [online(found, nodes, what)];
  await noneUnclear(context, what);
  const here = await guestsOn(name, context);
  noneBusy(here, what);
  mayGoDown(here, wanted.down ?? false, name, what);
  const { running, stopped, named } = here;
  const vmids = running.map(({ vmid }) => vmid);
  const reboots = verb === 'reboot';
  const sole = membership.members.length === 1;
  const emptied = (await context.kept.entry(DRAINS, `${reader.name}/${name}`)) !== undefined;
  return {
    refusal: what,
    target: { kind: 'node', id: name, name, node: name },
    title: `${order} node ${name}`,
    intent: { node: name, guests: vmids, ...(sole ? { sole } : {}), ...(emptied ? { emptied } : {}) },
    guards: [
      ...guards,
      {
        code: `guests:${vmids.join()}`,
        says: running.length === 0 ? 'no guest runs there' : `nothing else runs there than ${named(running)}`,
      },
    ],
    observations: [
      ...(uptime === undefined ? [] : [{ label: 'Up', value: `for ${span(uptime)}` }]),
      ...(stopped.length > 0 ? [{ label: 'Already off', value: named(stopped) }] : []),
      ...copiesStop(here),
    ],
    risks: [...goingDown(here, verb), ...(await withoutIt(name, membership, verb, context, what))],
    steps: [
      nodePowerStep(name, verb, {
        goes: vmids,
        ...(reboots ? { starts: await startingBySelf(running, context) } : {}),
        ...(sole ? { sole } : {}),
      }),
      ...(reboots ? running.map(startAgain) : []),
    ],
    reserves: [],
    locks: [
      nodesLock(reader.name),
      `node/${reader.name}/${name}`,
      ...[...running, ...stopped].map(({ vmid }) => `guest/${reader.name}/${vmid}`),
    ],
  };
}

const goingDown = ({ running, named }: GuestsOn, verb: Verb): readonly Risk[] =>
  running.length === 0 ? [] : [{ code: 'guests-down', says: `DOWN ${WORDS[verb].until}: ${named(running)}.` }];

/** What happens to the others meanwhile. Nodes with HA reset themselves without quorum. */
async function withoutIt(
  node: string,
  membership: Membership,
  verb: Verb,
  { everything }: PlanContext,
  what: string,
): Promise<readonly Risk[]> {
  const ceph = await everything.ceph();
  const [lack] = ceph ? cephWithout(node, ceph) : [];
  if (lack) fail('conflict', { what, why: `${lack.why}. Guests on it could stop`, next: 'mend Ceph first' });
  const [need] = membership.members.length > 1 ? quorumWithout(node, membership) : [];
  if (!need) return [];
  if ((await everything.haServices()).some(({ requested }) => requested === 'started'))
    fail('conflict', {
      what,
      why: `${need.why}. The nodes on which HA runs guests would reset within 60 s`,
      next: 'bring another node back first, or add a QDevice',
    });
  return [{ code: need.code, says: `${need.why}. Nothing can be changed or started ${WORDS[verb].until}.` }];
}

/** What the node has not started by itself. One that does not start is named, and keeps no other. */
const startAgain = (guest: Guest): PlannedStep => ({
  ...startStep(guest, { seconds: 180 }),
  name: `start-${guest.vmid}`,
  says: `Starting ${guestLabel(guest)}, unless it runs`,
  alone: true,
  needs: ['reboot'],
});

function mayGoDown({ running, services, named }: GuestsOn, isAllowed: boolean, node: string, what: string): void {
  if (running.length === 0) return;
  const managed = running.filter(({ vmid }) => services.has(vmid));
  const drain = `move them away first: {root}node drain node:${node}`;
  if (managed.length > 0) fail('conflict', { what, why: `HA runs ${named(managed)} there`, next: drain });
  if (!isAllowed)
    fail('conflict', {
      what,
      why: `${count(running.length, 'guest')} would go down: ${named(running)}`,
      next: `${drain}; or add down:yes, and they go down with it`,
    });
}

/** Those that the node starts by itself, in its own order. */
async function startingBySelf(running: GuestsOn['running'], { everything }: PlanContext): Promise<readonly number[]> {
  const details = await Promise.all(running.map((guest) => everything.guestDetail(guest)));
  return details.filter(({ onboot }) => onboot).map(({ vmid }) => vmid);
}

const guestsIn = ({ intent }: Plan): readonly number[] =>
  Array.isArray(intent['guests']) ? intent['guests'].map(Number) : [];

function effects(verb: Verb, made: Plan): readonly string[] {
  const some = guestsIn(made).length > 0;
  return [
    some
      ? 'Its guests are shut down first. One that takes longer than 3 minutes is FORCED OFF: unsaved data is lost.'
      : 'No guest runs there.',
    ...(verb === 'reboot'
      ? [`It ends when ${intentText(made, 'node')} is back${some ? ' and its guests run again' : ''}.`]
      : ['The bot cannot switch it on again: that takes its power button or its management card.']),
  ];
}

function back(made: Plan, run: RunRecord): Answered {
  const { startedAt = 0, endedAt = startedAt } = run.steps[0] ?? {};
  const guests = guestsIn(made).length;
  const { name } = made.target;
  const seconds = Math.ceil((endedAt - startedAt) / 1000);
  const card = resultCard(`Rebooted: ${name} is back after ${duration(seconds)}`, run, [
    ...surprises(made, run),
    ...(guests > 0 ? [`All guests that ran there run again (${guests}).`] : []),
    ...(guests === 0 && unnamedDown(run.steps[0]?.result) === 0 ? ['No guest was down.'] : []),
    ...(made.intent['emptied'] ? [`Next: bring its guests home: {root}node return ${name}`] : []),
  ]);
  return made.intent['emptied'] ? { ...card, offers: [returnOffer(name)] } : card;
}

/** Proxmox has no way to keep guests from being started while a node is told to go down. */
function surprises({ target }: Plan, { steps }: RunRecord): readonly string[] {
  const also = unnamedDown(steps[0]?.result);
  if (also === 0) return [];
  const which = also === 1 ? 'It was started' : 'They were started';
  return [
    `${count(also, 'more guest')} went DOWN with it. ${which} after the last check.`,
    `Next: see what runs: {root}node show node:${target.name}`,
  ];
}

const off = (made: Plan, run: RunRecord): ReturnType<typeof resultCard> =>
  resultCard(
    `Shut down: ${made.target.name} ${made.intent['sole'] ? 'no longer answers' : 'has left the cluster'}`,
    run,
    [
      ...surprises(made, run),
      'Its power goes off within minutes: look at it before you unplug anything.',
      ...(guestsIn(made).length > 0 ? ['Its guests are down until it is on again.'] : []),
      'Next: when you are done, switch it on at its power button or management card.',
      ...(made.intent['emptied'] ? [`Then bring its guests home: {root}node return ${made.target.name}`] : []),
    ],
  );
