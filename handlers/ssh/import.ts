import type { Guest } from '../../src/core/cluster.ts';
import { defineCommand, type PlanBody, type PlanContext } from '../../src/core/command.ts';
import { Failed, fail } from '../../src/core/failure.ts';
import { type Json, MARKER, type NodeCall, type Plan, type PlannedStep, type Risk } from '../../src/core/plan.ts';
import { nodeStep, nodeUndo, recordStep } from '../../src/core/pve/node-operations.ts';
import { guestLabel } from '../../src/core/pve/operations.ts';
import { GRANTS, type Grant, grantKey, grantSchema, readRecords } from '../../src/core/records-kept.ts';
import { count } from '../../src/core/text/format.ts';
import { more } from '../../src/core/text/untrusted.ts';
import { guestTarget, previewCard, resultCard } from '../parts/cards.ts';
import { reachable } from '../parts/checks.ts';
import { ct, option, optional, person } from '../parts/options.ts';
import { prodTag } from '../parts/risks.ts';
import { rehearse } from './parts/grant-plan.ts';
import { shortType } from './parts/key-changes.ts';
import { type Known, type Match, type Matched, matched } from './parts/match-accounts.ts';
import { NEW_ID } from './parts/steps.ts';

const user = option<string>({
  summary: 'Only this account of the container',
  example: 'user:alice',
  read: (text) =>
    /^[a-z_][a-z0-9_-]{0,31}$/.test(text)
      ? { value: text }
      : { problem: `${JSON.stringify(text.slice(0, 40))} is not the name of an account` },
});

interface Wanted {
  readonly vmid: string;
  readonly user?: string | undefined;
  readonly person?: string | undefined;
}

type ImportIntent = {
  /** Whose each account is. Plans of earlier versions have only `matches`. */
  readonly accounts?: readonly string[];
  /** The same with the keys. */
  readonly matches: readonly string[];
  readonly stays: readonly string[];
  readonly node: string;
};

export const sshAdopt = defineCommand({
  name: 'ssh adopt',
  shownAs: 'ssh import',
  summary: 'Let the bot manage accounts made by hand, if their keys are those of a person on GitHub',
  examples: ['ssh import vmid:103', 'ssh import vmid:103 user:alice person:@alice'],
  options: { vmid: ct, user: optional(user), person: optional(person, 'Only keys of this person') },
  positional: ['vmid', 'user'],
  action: 'ssh.adopt',
  risk: 'disruptive',
  version: 1,
  plan,
  preview: (plan) => ({
    ...previewCard(plan, [
      ...accounts(plan),
      'Nobody gains or loses access. From now on the bot checks these keys, and can remove them.',
    ]),
    details: [
      ...plan.intent.matches,
      ...(plan.intent.stays.length > 0 ? ['Not imported:', ...shortened(plan.intent.stays)] : []),
    ],
  }),
  result: (plan, run) => ({
    ...resultCard(`Accounts imported: CT ${plan.target.id} ${plan.target.name}`, run, [
      ...accounts(plan),
      'Their access has no end.',
      'Next: to set one, {root}ssh extend',
    ]),
    details: plan.intent.matches,
  }),
});

const SHOWN = 12;
/** Whose they are; the keys are in the details. */
const accounts = ({ intent }: Plan<ImportIntent>): readonly string[] => shortened(intent.accounts ?? intent.matches);
const shortened = (lines: readonly string[]): readonly string[] =>
  lines.length > SHOWN ? [...lines.slice(0, SHOWN), more(lines.length - SHOWN, 'line')] : lines;

async function plan(wanted: Wanted, context: PlanContext): Promise<PlanBody<ImportIntent>> {
  const { kept, nodes, root, reader } = context;
  const guest = await reader.findGuest(wanted.vmid, 'lxc');
  const label = guestLabel(guest);
  const what = `No account of ${label} was imported`;
  const node = await reachable(guest, context, what);
  if (guest.status !== 'running')
    fail('conflict', { what, why: `It is ${guest.status}`, next: `start it first: ${root}ct start ${guest.vmid}` });
  const { mac } = await reader.guestDetail(guest);
  if (mac === undefined)
    fail('conflict', { what, why: 'It has no network card, by which the bot would recognise it', next: 'add net0' });
  const users = await nodes.users(guest.node, guest.vmid);
  const known = await peopleOf(wanted.person, context, what);
  const all = await readRecords(kept, GRANTS, grantSchema);
  const grants = all.filter(({ cluster, vmid }) => cluster === reader.name && vmid === guest.vmid);
  const chosen = users.filter(({ name }) => wanted.user === undefined || name === wanted.user);
  if (chosen.length === 0 && wanted.user !== undefined)
    fail('not-found', {
      what,
      why: `It has no account ${wanted.user} with keys`,
      next: `accounts with keys: ${users.map(({ name }) => name).join(', ') || 'none'}`,
    });
  const found = matched(chosen, known.people, new Set(grants.map((grant) => grant.user)));
  if (found.matches.length === 0) refuseNone(found, known.unsure, what);
  const steps = found.matches.flatMap((match) => stepsOf(match, guest, mac, reader.name));
  await rehearse(steps, true, nodes, what);
  return {
    target: guestTarget(guest, { identity: mac }),
    title: `Import accounts: ${found.matches.map(({ account }) => account.name).join(', ')} of ${label}`,
    intent: {
      accounts: found.matches.map(accountText),
      matches: found.matches.map(matchText),
      stays: [...found.stays, ...known.unsure],
      node: guest.node,
    },
    guards: [node, { code: 'running', says: 'it runs' }],
    observations: [],
    risks: risksOf(found, guest),
    steps,
    reserves: [],
    locks: [`guest/${reader.name}/${guest.vmid}`],
  };
}

/** Everybody with a login, or the one who was named, with the keys GitHub confirms now. */
async function peopleOf(
  named: string | undefined,
  { findPerson, github, people, root }: PlanContext,
  what: string,
): Promise<{ readonly people: readonly Known[]; readonly unsure: readonly string[] }> {
  const found = named === undefined ? undefined : await findPerson(named);
  if (named !== undefined && !found?.github)
    fail('not-found', {
      what,
      why: found ? `${found.name} is not linked to a GitHub login` : `Nobody here is called ${named}`,
      next: `link them first: ${root}person add`,
    });
  const asked = found ? [found] : (await people()).filter((one) => one.github !== undefined);
  if (asked.length === 0)
    fail('not-found', {
      what,
      why: 'Nobody is linked to a GitHub login',
      next: `link people first: ${root}person add`,
    });
  const known: Known[] = [];
  const unsure: string[] = [];
  for (const { id, name, github: login } of asked) {
    try {
      const seen = await github.keys(login!, { mayBeEmpty: true });
      if (seen.fresh) known.push({ id, name, seen });
      else unsure.push(`${name}: not compared, ${seen.stale ?? 'GitHub did not confirm the keys'}`);
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      unsure.push(`${name}: not compared, ${error.failure.why}`);
    }
  }
  return { people: known, unsure };
}

function refuseNone({ stays }: Matched, unsure: readonly string[], what: string): never {
  const lines = [...stays, ...unsure];
  return fail('not-found', {
    what,
    why: lines.length > 0 ? shortened(lines).join('\n') : 'No account has keys that the bot does not manage already',
    next: lines.length > 0 ? 'link the people who own these keys, or leave them as they are' : 'nothing to do',
  });
}

const accountText = ({ account, who }: Match): string =>
  `${account.name}${account.sudo ? ' (sudo)' : ''} → ${who.name} (github ${who.seen.login})`;

const matchText = (match: Match): string =>
  `${accountText(match)}: ${match.keys.map(({ fingerprint, type }) => `${fingerprint} ${shortType(type)}`).join(', ')}`;

function risksOf({ matches, stays }: Matched, guest: Guest): readonly Risk[] {
  const sudo = matches.filter(({ account }) => account.sudo).map(({ account }) => account.name);
  return [
    { code: 'no-expiry', says: 'This access has no end until somebody sets one.' },
    ...(sudo.length > 0 ? [{ code: 'sudo', says: `${sudo.join(', ')} may become root in it.` }] : []),
    ...(stays.length > 0
      ? [
          {
            code: 'foreign-lines',
            says: `${count(stays.length, 'other key')} still ${stays.length === 1 ? 'opens' : 'open'} it, and the bot does not manage ${stays.length === 1 ? 'it' : 'them'}.`,
          },
        ]
      : []),
    ...prodTag(guest),
  ];
}

/** The account itself stays as somebody made it; only the lines get our mark, where they stand. */
function stepsOf({ account, who, keys }: Match, guest: Guest, mac: string, cluster: string): readonly PlannedStep[] {
  const label = `${account.name} in CT ${guest.vmid}`;
  const call = (foreign: 'adopt' | 'release'): NodeCall => ({
    cluster,
    node: guest.node,
    verb: 'ct.keys.set',
    args: {
      vmid: guest.vmid,
      mac,
      user: account.name,
      marker: MARKER,
      lines: keys.map(({ line }) => `${line} ${MARKER}`),
      foreign,
    },
  });
  const grant: Grant = {
    id: NEW_ID,
    cluster,
    vmid: guest.vmid,
    identity: mac,
    guest: guest.name,
    person: who.id,
    login: who.seen.login,
    githubId: who.seen.id,
    user: account.name,
    sudo: account.sudo,
    lines: keys.map(({ line }) => line),
    fingerprints: keys.map(({ fingerprint }) => fingerprint),
    from: '{stamp}',
    adopted: true,
  };
  return [
    nodeStep(call('adopt'), {
      name: `adopt ${account.name}`,
      says: `Marking the keys of ${label} as managed`,
      undo: [nodeUndo(call('release'), `Removing the mark from the keys of ${label}`)],
    }),
    recordStep(
      { shelf: GRANTS, key: grantKey(cluster, guest.vmid, account.name), value: grant as unknown as Json },
      null,
      {
        name: `book ${account.name}`,
        says: `Saving that ${account.name} is ${who.name}`,
      },
    ),
  ];
}
