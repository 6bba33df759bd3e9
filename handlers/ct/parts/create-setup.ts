import { Buffer } from 'node:buffer';
import type { PlanContext } from '../../../src/core/command.ts';
import { Failed, fail } from '../../../src/core/failure.ts';
import { isNodeCall, type NodeCall, type PlannedStep } from '../../../src/core/plan.ts';
import { nodeStep } from '../../../src/core/pve/node-operations.ts';
import { goesWithContainer, type Newcomers, type NewGuest, newcomerSteps, type PeopleWish } from './create-access.ts';
import type { SetupIntent } from './create-intent.ts';

/** What needs SSH access to the node of a new container: features for Docker, and the scripts of the config. */

export interface AgentWish extends PeopleWish {
  readonly docker?: boolean | undefined;
  readonly setup?: string | undefined;
}

type Spot = Pick<NewGuest, 'cluster' | 'node' | 'vmid'>;

/** Only root may set keyctl: no API token can, not even root's own (Proxmox VE 8 and 9). */
function dockerStep({ cluster, node, vmid }: Spot): PlannedStep {
  const call: NodeCall = { cluster, node, verb: 'ct.features', args: { vmid, nesting: true, keyctl: true } };
  return goesWithContainer(nodeStep(call, { name: 'features', says: `Allowing Docker in CT ${vmid}` }));
}

export interface Setup {
  readonly name: string;
  readonly text: string;
  readonly sha256: string;
  readonly bytes: number;
}

/** Minutes a script may take; packages come over the network. */
const SETUP_MINUTES = 20;
/** The node agent's own limit, characters. */
const LONGEST_SCRIPT = 65_000;

/** A script of the config by its name, as it stood when the bot started. */
export function findSetup(name: string, { defaults }: PlanContext, what: string): Setup {
  const names = Object.keys(defaults.scripts);
  const script = Object.hasOwn(defaults.scripts, name) ? defaults.scripts[name] : undefined;
  if (!script) {
    return fail('not-found', {
      what,
      why: `The config has no script ${name}`,
      next:
        names.length > 0
          ? `choose one of ${names.map((one) => `setup:${one}`).join(', ')}`
          : 'an admin adds one to the config, under house.scripts',
    });
  }
  const unfit = (why: string) =>
    fail('bad-input', { what, why: `Script ${name} ${why}`, next: 'an admin corrects it' });
  if (!script.text.startsWith('#!/')) unfit('does not begin with #!/ and its interpreter');
  if (script.text.length > LONGEST_SCRIPT) unfit(`has more than ${LONGEST_SCRIPT} characters`);
  return { name, text: script.text, sha256: script.sha256, bytes: Buffer.byteLength(script.text) };
}

function setupStep({ name, text }: Setup, { cluster, node, vmid }: Spot): PlannedStep {
  const call: NodeCall = {
    cluster,
    node,
    verb: 'ct.script',
    args: { vmid, run: '{run}', script: text, minutes: SETUP_MINUTES },
    // Before it begins, its node waits a while for the container's network.
    seconds: SETUP_MINUTES * 60 + 180,
    asIs: ['script'],
  };
  const byHand = [`ssh root@${node} pct exec ${vmid} -- ls -l /var/lib/bascule/scripts`];
  return goesWithContainer(nodeStep(call, { name: 'setup', says: `Running ${name} in CT ${vmid}`, byHand }));
}

/**
 * Asks the nodes whether they would do these steps. The container is not there yet, and that it is missing is said
 * last: whatever else is said is a refusal that would come after the create.
 */
export async function nodesAgree(steps: readonly PlannedStep[], { nodes }: PlanContext, what: string): Promise<void> {
  const calls = steps.map(({ call }) => call).filter(isNodeCall);
  await Promise.all(
    calls.map(async (call) => {
      const { node, verb } = call;
      try {
        await nodes.dryRun(call);
      } catch (error) {
        if (!(error instanceof Failed)) throw error;
        const { kind, why, next } = error.failure;
        if (kind !== 'not-found' || !verb.startsWith('ct.')) fail(kind, { what, why: `${node}: ${why}`, next }, error);
      }
    }),
  );
}

/** Options that need SSH access to the node; those that need a running container refuse start:no. */
export function verbsFor(
  wanted: AgentWish,
  start: boolean,
  { defaults }: PlanContext,
  what: string,
): readonly string[] {
  if (wanted.docker && !defaults.ct.unprivileged) {
    fail('conflict', {
      what,
      why: 'The config makes privileged containers, where nesting and keyctl would give access to the node',
      next: 'leave docker: out',
    });
  }
  const inside = [...(wanted.person ? ['person:'] : []), ...(wanted.setup ? ['setup:'] : [])];
  if (inside.length > 0 && !start) {
    fail('bad-input', {
      what,
      why: `${inside.join(' and ')} can only be done in a container that runs`,
      next: 'leave start:no out',
    });
  }
  const needless = [
    ...(wanted.sudo === undefined ? [] : ['sudo:']),
    ...(wanted.expires === undefined ? [] : ['expires:']),
  ];
  if (needless.length > 0 && !wanted.person)
    fail('bad-input', {
      what,
      why: `${needless.join(' and ')} is about the access of people, and nobody is named`,
      next: 'add person:@…',
    });
  return [...inside, ...(wanted.docker ? ['docker:'] : [])];
}

/** Before it starts, and once it runs. With sudo the script comes first: templates without sudo get it from there. */
export function insideSteps(docker: boolean, setup: Setup | undefined, people: Newcomers | undefined, made: NewGuest) {
  const accounts = people ? newcomerSteps(people, made) : [];
  const script = setup ? [setupStep(setup, made)] : [];
  return {
    before: docker ? [dockerStep(made)] : [],
    after: people?.sudo ? [...script, ...accounts] : [...accounts, ...script],
  };
}

export const setupIntent = ({ name, sha256, bytes }: Setup): SetupIntent => ({
  name,
  sha256,
  bytes,
  minutes: SETUP_MINUTES,
});

/** An interrupted create leaves a lock that the node agent can remove. */
export function unlockHint({ node, vmid }: NewGuest, { nodes, root }: PlanContext): readonly string[] {
  return nodes.has(node) ? [`if it is locked (create): ${root}ct unlock ${vmid}, then ${root}ct destroy ${vmid}`] : [];
}
