import { defineCommand, type PlanBody, type PlanContext } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import type { Target } from '../../src/core/plan.ts';
import { guestTarget, previewCard, resultCard } from '../parts/cards.ts';
import { ct, oneOf, optional, person } from '../parts/options.ts';
import { endLines, labelOf, laterRisk, leftLines, nameOf, someWaits } from './parts/end-lines.ts';
import { holds } from './parts/key-changes.ts';
import { QUEUED_BY } from './parts/queue.ts';
import { type Ending, endingOf, forgetSteps, type Held, heldBy, inSight, waitingFor } from './parts/revoke-plan.ts';

const account = oneOf(['keep', 'remove'], {
  summary: "The Linux account; default: removed if the bot made it and nobody else's key is in it",
  example: 'account:keep',
});

interface Wanted {
  readonly person: string;
  readonly vmid?: string | undefined;
  readonly account?: 'keep' | 'remove' | undefined;
}

type RevokeIntent = {
  readonly person: string;
  readonly name: string;
  readonly ends: readonly string[];
  readonly left: readonly string[];
};

export const sshRevoke = defineCommand({
  name: 'ssh revoke',
  summary: "Remove a person's SSH access: to one container, or to all of this cluster",
  examples: ['ssh revoke person:@alice vmid:103', 'ssh revoke person:@alice account:keep'],
  options: {
    person,
    vmid: optional(ct, 'Which container; default: all'),
    account: optional(account),
  },
  positional: ['person', 'vmid'],
  action: 'ssh.revoke',
  risk: 'routine',
  version: 1,
  plan,
  preview: (plan) =>
    previewCard(plan, [
      ...plan.intent.ends,
      ...plan.intent.left,
      'Home folders stay. Open sessions are closed only where the account is removed.',
    ]),
  result: (plan, run) => {
    const left = plan.intent.left;
    const part = left.length > 0 ? ', but NOT all of it' : someWaits(plan) ? ' in part, the rest follows' : '';
    const card = resultCard(`SSH access removed${part}: ${plan.intent.name}`, run, [...plan.intent.ends, ...left]);
    return left.length > 0 ? { ...card, tone: 'warning' } : card;
  },
});

async function plan(wanted: Wanted, context: PlanContext): Promise<PlanBody<RevokeIntent>> {
  const { reader, nodes, kept, root, clock, zone, asker } = context;
  const who = await context.findPerson(wanted.person);
  const id = who?.id ?? wanted.person.replace(/^@/, '');
  const name = who?.name ?? id;
  const what = `SSH access of ${name} was not removed`;
  const vmid = wanted.vmid === undefined ? undefined : await vmidOf(wanted.vmid, context);
  const all = await heldBy(id, reader.name, kept, vmid);
  const { held, hidden } = await inSight(all, context);
  if (all.grants.length + all.queued.length === 0) {
    fail('not-found', {
      what,
      why: `${name} was given no access ${vmid === undefined ? `on cluster ${reader.name}` : `to CT ${vmid}`}`,
      next:
        vmid === undefined ? `check the name: ${root}person list` : `see who may log in: ${root}ssh who vmid:${vmid}`,
    });
  }
  const endings = await Promise.all(
    held.grants.map((grant) => {
      const queued = waitingFor(held, grant);
      const account = wanted.account ?? (queued?.kind === 'revoke' ? queued.account : undefined);
      return endingOf(grant, { reader, nodes }, { account, suffix: nameOf(grant), queued, what });
    }),
  );
  const forgotten = forgetSteps(held);
  // Cleaning up after access that has ended takes nothing from anybody.
  const takes = endings.some(({ grant }) => holds(grant, clock.now())) || forgotten.length > 0;
  scheduledOnly(endings, held, takes, asker.automation, what);
  if (endings.length + forgotten.length === 0) {
    fail('not-found', {
      what,
      why: `${name} has no access that you may see`,
      next: `see which containers you may see: ${root}ct list`,
    });
  }
  return {
    target: targetOf(endings, { id, name }, vmid),
    title: `Remove SSH access: ${name} to ${placesOf(endings, held)}`,
    intent: {
      person: id,
      name,
      ends: endLines(endings, held, clock.now(), zone),
      left: leftLines(endings, hidden, reader.name),
    },
    guards: [],
    observations: [],
    risks: [
      ...(asker.automation === QUEUED_BY
        ? [{ code: 'queued', says: 'Approved while the container did not run.' }]
        : []),
      ...(asker.automation === NIGHTLY ? [{ code: 'ended', says: 'All of this access has ended already.' }] : []),
      ...(takes && !asker.automation && asker.id !== id
        ? [{ code: 'others-access', says: `${asker.name} asks for it, not ${name}.` }]
        : []),
      ...endings.filter(({ when }) => when === 'later').map(laterRisk),
      ...endings.flatMap(({ risks }) => risks),
    ],
    steps: [...endings.flatMap(({ steps }) => steps), ...forgotten],
    reserves: [],
    locks: [
      ...new Set(
        [...held.grants, ...held.queued.map(({ grant }) => grant)].map((g) => `guest/${reader.name}/${g.vmid}`),
      ),
    ],
  };
}

/** The schedule that cleans up after access that has ended. */
const NIGHTLY = 'access-reconcile';

/** A schedule may do nothing here but what was approved before, or what takes nothing from anybody. */
function scheduledOnly(
  endings: readonly Ending[],
  held: Held,
  takes: boolean,
  schedule: string | undefined,
  what: string,
): void {
  if (schedule === QUEUED_BY && !(endings.length === 1 && endsMore(endings[0]!, held))) {
    const unreached = held.queued.some(({ kind }) => kind === 'revoke') ? endings[0]?.why : undefined;
    if (unreached !== undefined) fail('unavailable', { what, why: unreached, next: 'wait: the bot tries again' });
    fail('conflict', { what, why: 'Nothing approved waits for it', next: 'nothing to do' });
  }
  if (schedule === NIGHTLY && takes)
    fail('conflict', {
      what,
      why: 'Some of that access has not ended yet, or something waits',
      next: 'a person decides',
    });
}

/** Whether more of what waits can be removed now: all of it, or at least the access via the jump host. */
function endsMore({ when, wayStays }: Ending, { queued }: Held): boolean {
  const waits = queued.find(({ kind }) => kind === 'revoke');
  return waits !== undefined && !wayStays && (when !== 'later' || waits.grant.jump !== undefined);
}

/** Access to a container that is gone can be removed too. */
async function vmidOf(wanted: string, { reader, everything }: PlanContext): Promise<number> {
  const all = /^\d+$/.test(wanted) ? await everything.guests() : undefined;
  if (all && !all.some(({ vmid, type }) => vmid === Number(wanted) && type === 'lxc')) return Number(wanted);
  return (await reader.findGuest(wanted, 'lxc')).vmid;
}

function placesOf(endings: readonly Ending[], { queued }: Held): string {
  const places = endings.map(labelOf);
  if (places.length === 0) return queued.map(({ grant }) => `CT ${grant.vmid} ${grant.guest}`).join(', ');
  return places.length <= 3 ? places.join(', ') : `${places.length} containers`;
}

function targetOf(
  endings: readonly Ending[],
  who: { readonly id: string; readonly name: string },
  vmid: number | undefined,
): Target {
  const one = vmid === undefined ? undefined : endings.find(({ guest }) => guest?.vmid === vmid);
  return one?.guest ? guestTarget(one.guest, { identity: one.grant.identity }) : { kind: 'person', ...who };
}
