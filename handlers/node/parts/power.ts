import type { Guest } from '../../../src/core/cluster.ts';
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
import { nodePowerStep, unnamedDown } from '../../../src/core/pve/node-power.ts';
import { guestLabel, startStep } from '../../../src/core/pve/operations.ts';
import { DRAINS } from '../../../src/core/records-kept.ts';
import type { RunRecord } from '../../../src/core/request.ts';
import { fewAtOnce } from '../../../src/core/slices.ts';
import { count, duration, span } from '../../../src/core/text/format.ts';
import { previewCard, resultCard } from '../../parts/cards.ts';
import { knownNode, online } from '../../parts/checks.ts';
import { node, optional } from '../../parts/options.ts';
import { power } from '../../parts/privileges.ts';
import { returnOffer } from './drained.ts';
import { copiesStop, down, type GuestsOn, guestsOn, nodesLock, noneUnclear } from './guests-on.ts';
import { readAheadToLeave } from './read-ahead.ts';

/** Rebooting a node and switching it off, which differ in whether anybody comes back. */

type Verb = 'reboot' | 'shutdown';
type PowerOptions = { readonly node: Option<string>; readonly down: Option<boolean | undefined> };

type NodePowerIntent = {
  readonly node: string;
  /** Those that go down with it. */
  readonly guests: readonly number[];
  /** The cluster has no other node. */
  readonly sole?: true;
  readonly emptied?: true;
};
type NodePowerPlan = Plan<NodePowerIntent>;

const WORDS = {
  reboot: { order: 'Reboot', done: 'rebooted', until: 'until it is back' },
  shutdown: { order: 'Shut down', done: 'shut down', until: 'until somebody switches it on again' },
} as const;

export function nodePowerCommand(verb: Verb): ChangeCommand<PowerOptions, NodePowerIntent> {
  const reboots = verb === 'reboot';
  return defineCommand<PowerOptions, NodePowerIntent>({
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
): Promise<PlanBody<NodePowerIntent>> {
  const { reader } = context;
  const nodes = await reader.nodes();
  const { order, done } = WORDS[verb];
  const found = knownNode(nodes, wanted.node, `${wanted.node} was not ${done}`);
  const { name, uptime } = found;
  const what = `${name} was not ${done}`;
  const guards = [online(found, nodes, what)];
  readAheadToLeave(name, context.everything);
  await noneUnclear(context, what);
  const [here, membership] = await Promise.all([guestsOn(name, context), reader.membership()]);
  const sole = membership.members.length === 1;
  mayGoDown(here, wanted.down ?? false, sole ? undefined : `{root}node drain node:${name}`, what);
  const { running, stopped, named } = here;
  const vmids = running.map(({ vmid }) => vmid);
  const reboots = verb === 'reboot';
  const booting = reboots ? await startingBySelf(here, context) : [];
  const woken = booting.filter(({ status }) => status === 'stopped');
  const staysOff = stopped.filter(({ vmid }) => !woken.some((guest) => guest.vmid === vmid));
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
      ...(staysOff.length > 0 ? [{ label: 'Already off', value: named(staysOff) }] : []),
      ...(woken.length > 0 ? [{ label: 'Off now, but started at boot', value: named(woken) }] : []),
      ...copiesStop(here),
    ],
    risks: goingDown(here, verb),
    steps: [
      {
        ...nodePowerStep(name, verb, {
          goes: vmids,
          starts: booting.filter((guest) => !woken.includes(guest)).map(({ vmid }) => vmid),
          ...(sole ? { sole } : {}),
        }),
        ...(woken.length > 0
          ? { causes: woken.map(({ vmid }) => ({ kind: 'start', vmid, node: name }) as const) }
          : {}),
      },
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

/** What the node has not started by itself. One that does not start is named, and keeps no other. */
const startAgain = (guest: Guest): PlannedStep => ({
  ...startStep(guest, { seconds: 180 }),
  name: `start-${guest.vmid}`,
  says: `Starting ${guestLabel(guest)}, unless it runs`,
  alone: true,
  needs: ['reboot'],
});

/** `drain`: the command that moves them away; there is none where the cluster has no other node. */
function mayGoDown(
  { running, services, named }: GuestsOn,
  isAllowed: boolean,
  drain: string | undefined,
  what: string,
): void {
  const managed = running.filter(({ vmid }) => services.has(vmid));
  const first = drain ? `move them away first: ${drain}` : 'shut them down first';
  if (managed.length > 0) fail('conflict', { what, why: `HA runs ${named(managed)} there`, next: first });
  if (running.length > 0 && !isAllowed)
    fail('conflict', {
      what,
      why: `Guests would go down: ${named(running)}`,
      next: `${first}; or add down:yes, and they go down with it`,
    });
}

/** Those that the node starts when it boots, also if they are off now. It leaves HA's guests to HA. */
async function startingBySelf(
  { running, stopped, services }: GuestsOn,
  { everything }: PlanContext,
): Promise<readonly Guest[]> {
  const guests = [...running, ...stopped].filter(({ vmid }) => !services.has(vmid));
  const details = await fewAtOnce(guests, (guest) => everything.guestConfigured(guest));
  return details.filter(({ onboot }) => onboot);
}

function effects(verb: Verb, made: NodePowerPlan): readonly string[] {
  const some = made.intent.guests.length > 0;
  return [
    some
      ? 'Its guests are shut down first. One that takes longer than 3 minutes is FORCED OFF: unsaved data is lost.'
      : 'No guest runs there.',
    ...(verb === 'reboot'
      ? [`It ends when ${made.intent.node} is back${some ? ' and its guests run again' : ''}.`]
      : ['The bot cannot switch it on again: that takes its power button or its management card.']),
  ];
}

function back(made: NodePowerPlan, run: RunRecord): Answered {
  const { startedAt = 0, endedAt = startedAt } = run.steps[0] ?? {};
  const guests = made.intent.guests.length;
  const { name } = made.target;
  const seconds = Math.ceil((endedAt - startedAt) / 1000);
  const card = resultCard(`Rebooted: ${name} is back after ${duration(seconds)}`, run, [
    ...surprises(made, run),
    ...(guests > 0 ? ['All guests that ran there run again.'] : []),
    ...(guests === 0 && unnamedDown(run.steps[0]?.result) === 0 ? ['No guest was down.'] : []),
    ...(made.intent.emptied ? [`Next: bring its guests home: {root}node return ${name}`] : []),
  ]);
  return made.intent.emptied ? { ...card, offers: [returnOffer(name)] } : card;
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

const off = (made: NodePowerPlan, run: RunRecord): ReturnType<typeof resultCard> =>
  resultCard(`Shut down: ${made.target.name} ${made.intent.sole ? 'no longer answers' : 'has left the cluster'}`, run, [
    ...surprises(made, run),
    'Its power goes off within minutes: look at it before you unplug anything.',
    ...(made.intent.guests.length > 0 ? ['Its guests are down until it is on again.'] : []),
    'Next: when you are done, switch it on at its power button or management card.',
    ...(made.intent.emptied ? [`Then bring its guests home: {root}node return ${made.target.name}`] : []),
  ]);
