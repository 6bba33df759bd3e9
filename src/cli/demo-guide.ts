import type { Simulator } from '../../adapters/simulator/index.ts';
import type { GuideStep } from '../../adapters/web/index.ts';
import { isRecord } from '../core/basics/json.ts';
import type { AuditEntry } from '../core/plans/request.ts';
import type { Store } from '../core/store/store.ts';
import { RUN_IT } from '../core/text/common-words.ts';

/** A guided tour of one site. The simulated cluster and the audit show which of its steps are done. */
export type DemoTour = (simulator: Simulator, audit: Audit) => readonly GuideStep[];

/** The reboot of an update turns a node off too, but shuts it down first. */
function hasFailed(world: Simulator['world'], name: string): boolean {
  const { powered, isGoingDown } = world.node(name);
  return !powered && !isGoingDown;
}

export const fourNodesTour: DemoTour = (simulator, audit) => [
  ...newContainerSteps(audit),
  ...sshAccessSteps(audit),
  replicationStep(audit),
  quorumStep(audit),
  ...brokenFileSteps(audit),
  ...failedNodeSteps(simulator, audit),
  ...failedBackupSteps(simulator, 117, 'container 117 wiki'),
  ...ownScriptSteps(simulator, audit),
  ...updateSteps(audit),
  ...greenStatusSteps(audit),
];

export const oneHostTour: DemoTour = (simulator, audit) => [
  ...monthlyUpdateSteps(audit, 'pve', 'done', `The plan names the guests that go down. Press ${RUN_IT}, and type pve.`),
  ...failedBackupSteps(simulator, 102, 'VM 102 office'),
];

export const twoNodesTour: DemoTour = (simulator, audit) => [
  ...monthlyUpdateSteps(audit, '2 nodes', 'request', 'The plan names the guests that are interrupted.'),
  approvalStep(audit, 'node update', 'Approve the update as Oscar', 'The guests move to the other node and back.'),
  ...worstNightSteps(simulator, audit),
];

export const untidyTour: DemoTour = ({ world }, audit) => [
  {
    part: 'Awkward guests',
    title: 'Look at 102 photos',
    about: 'It has a bind mount. Each of the other guests is awkward in another way.',
    person: 'alice',
    send: 'ct show 102',
    happened: () => audit.has('read', 'ct show'),
  },
  {
    title: 'See what the backups leave out',
    about: 'Four guests have data that no backup holds.',
    person: 'alice',
    send: 'backup list',
    happened: () => audit.has('read', 'backup list'),
  },
  {
    title: 'Turn off pve2',
    about: 'Wait for the alert, which says how each guest can come back.',
    flip: { id: 'pve2', on: false },
    happened: () => hasFailed(world, 'pve2'),
  },
];

export const spareTour: DemoTour = ({ world }, audit) => [
  {
    part: 'The host dies',
    title: 'See whether the guests would come back',
    about: 'This plan names the spare, which reads the same Backup Server.',
    person: 'alice',
    send: 'recovery plan cluster:demo',
    happened: () => audit.has('read', 'recovery plan'),
  },
  {
    title: 'Turn off virt1',
    about: 'The alert comes after two minutes without an answer.',
    flip: { id: 'virt1', on: false },
    happened: () => hasFailed(world, 'virt1'),
  },
  {
    title: 'Press Recover on spare',
    about: 'Say how you know that virt1 is off.',
    person: 'alice',
    press: 'Recover on spare',
    happened: () => audit.has('request', 'ct recover'),
  },
  approvalStep(audit, 'ct recover', 'Approve the recovery as Oscar', 'The guests are restored on virt2, and started.'),
  {
    title: 'Turn virt1 on again',
    about: 'It boots its guests, which now run twice. The buttons of that alert lead home.',
    flip: { id: 'virt1', on: true },
    happened: () => world.node('virt1').powered,
  },
];

const monthlyUpdateSteps = (audit: Audit, nodes: string, fact: Fact, about: string): readonly GuideStep[] => [
  {
    part: 'The monthly update',
    title: 'See which updates are waiting',
    about: 'A new kernel needs a reboot.',
    person: 'alice',
    send: 'update list',
    happened: () => audit.has('read', 'update list'),
  },
  { title: `Press Update ${nodes}`, about, press: `Update ${nodes}`, happened: () => audit.has(fact, 'node update') },
];

const REMOVAL_OF_104 = { command: 'replication remove', options: { job: '104-0' } };

const worstNightSteps = ({ world }: Simulator, audit: Audit): readonly GuideStep[] => [
  {
    part: 'One of two nodes dies',
    title: 'Remove the replica of 104 pihole',
    about: 'That leaves it only its backups, like most guests of small sites.',
    person: 'alice',
    send: 'replication remove 104-0',
    happened: () => audit.has('request', REMOVAL_OF_104),
  },
  approvalStep(audit, REMOVAL_OF_104, 'Approve the removal as Oscar', 'The other guests keep their replicas.'),
  {
    title: 'Turn off pve2',
    about: 'pve1 loses quorum. Wait for the alert, which names the guests and what to do.',
    flip: { id: 'pve2', on: false },
    happened: () => hasFailed(world, 'pve2'),
  },
  {
    title: 'Run pvecm expected 1 on pve1',
    about: 'This step types it as root for you. The bot never forces quorum.',
    flip: { id: 'expected-votes', on: false },
    happened: () => hasFailed(world, 'pve2') && world.quorate('pve1'),
  },
  {
    title: 'Press Start guests of pve2 elsewhere',
    about: 'Say how you know that pve2 is off.',
    person: 'alice',
    press: 'Start guests of pve2 elsewhere',
    happened: () => audit.has('request', 'vm recover'),
  },
  approvalStep(
    audit,
    'vm recover',
    'Approve the start as Oscar',
    '104 is restored from its backup, with its own number and address. The others start from their replicas.',
  ),
  ...returnSteps(world, audit, 'pve2'),
];

const returnSteps = (world: Simulator['world'], audit: Audit, node: string): readonly GuideStep[] => [
  {
    title: `Turn ${node} on again`,
    about: 'The alert says what is left to do, and has a button for it.',
    flip: { id: node, on: true },
    happened: () => world.node(node).powered,
  },
  {
    title: `Press Return ${node} to normal`,
    about: 'The plan says whose lost changes it deletes.',
    person: 'alice',
    press: `Return ${node} to normal`,
    happened: () => audit.has('request', 'node return'),
  },
  approvalStep(
    audit,
    { command: 'node return', options: { node } },
    'Approve the return as Oscar',
    'Replication may take five minutes.',
  ),
];

function failedBackupSteps(
  { effects, tasks, world, nodes }: Simulator,
  vmid: number,
  guest: string,
): readonly GuideStep[] {
  const hasFailed = (line: string) => line.startsWith(`ERROR: Backup of VM ${vmid} failed`);
  return [
    {
      part: 'A backup fails',
      title: `Lock ${guest}`,
      about: 'The nightly backup runs now, and fails for it. Read what is posted.',
      flip: { id: 'guest-lock', on: false },
      happened: () => nodes.flatMap((node) => tasks.of(node)).some(({ log }) => log.some(hasFailed)),
    },
    {
      title: 'Unlock it',
      about: `In chat, the alert’s Unlock ${vmid} does this. The card offers Retry some seconds later.`,
      flip: { id: 'guest-lock', on: true },
      happened: () => world.guest(vmid)?.lock === undefined,
    },
    {
      title: `Press Retry ${vmid}, then ${RUN_IT}`,
      about: 'The alert is resolved when the backup is there.',
      person: 'alice',
      press: 'Retry',
      happened: () =>
        effects.all.some(({ kind, id, by }) => kind === 'backup' && id === `${vmid}` && by.startsWith('bascule@pve')),
    },
  ];
}

const approvalStep = (audit: Audit, wanted: Wanted, title: string, about: string): GuideStep => ({
  title,
  about,
  person: 'oscar',
  press: 'Approve',
  findRequest: () => audit.findOpenRequest(wanted),
  happened: () => audit.has('done', wanted),
});

function newContainerSteps(audit: Audit): readonly GuideStep[] {
  const command = 'ct create';
  const own = { command, options: { hostname: 'hello' } };
  return [
    {
      part: 'Create a container',
      title: 'Ask for a container',
      about: 'Dana is a requester: she can ask, but not approve. The plan includes her login.',
      person: 'dana',
      send: `${command} hello node:ovh1 github:dana`,
      happened: () => audit.has('request', own),
    },
    approvalStep(audit, own, 'Approve the container as Oscar', 'One approval is enough, and Dana is notified.'),
  ];
}

function sshAccessSteps(audit: Audit): readonly GuideStep[] {
  const command = 'ssh grant';
  const own = { command, vmid: 117, who: 'dana' };
  return [
    {
      part: 'Give SSH access',
      title: 'Ask for access to wiki',
      about: 'The keys come from the GitHub account of Dana.',
      person: 'dana',
      send: `${command} me wiki github:dana`,
      happened: () => audit.has('request', own),
    },
    approvalStep(audit, own, 'Approve the access as Oscar', 'The result shows the ssh command to type.'),
  ];
}

const replicationStep = (audit: Audit): GuideStep => ({
  part: 'Replicate a guest',
  title: `Replicate off-query, then press ${RUN_IT}`,
  about: 'You confirm a routine change yourself. The first copy can take a minute.',
  person: 'alice',
  send: 'replication add off-query ovh3',
  happened: () => audit.has('done', { command: 'replication add', vmid: 102 }),
});

const quorumStep = (audit: Audit): GuideStep => ({
  part: 'Check quorum',
  title: 'See how many nodes may fail',
  about: 'A command that only reads needs no approval.',
  person: 'alice',
  send: 'quorum',
  happened: () => audit.has('read', 'quorum'),
});

function brokenFileSteps(audit: Audit): readonly GuideStep[] {
  const file = 'vmid:103 path:/etc/nginx/nginx.conf';
  const own = { command: 'file restore', vmid: 103, who: 'dana', options: { path: '/etc/nginx/nginx.conf' } };
  return [
    {
      part: 'Get a file back',
      title: 'Find its older versions',
      about: 'In snapshots, replicas and backups.',
      person: 'dana',
      send: `file versions ${file}`,
      happened: () => audit.has('read', 'file versions'),
    },
    {
      title: 'Ask to put one back',
      about: 'The current file is kept beside it.',
      person: 'dana',
      send: `file restore ${file} from:"older 1" overwrite:yes`,
      happened: () => audit.has('request', own),
    },
    approvalStep(audit, own, 'Approve the restore as Oscar', 'The result has a button to undo it.'),
  ];
}

function ownScriptSteps({ world }: Simulator, audit: Audit): readonly GuideStep[] {
  const own = { command: 'script prune-logs', vmid: 102 };
  return [
    {
      part: 'A recipe of your own',
      title: 'Let a log fill the disk of container 102',
      about: 'The config of this site names a script for such an alert.',
      flip: { id: 'container-disk', on: false },
      happened: async () => world.guest(102)?.filled?.['rootfs'] !== undefined || audit.has('request', own),
    },
    {
      title: 'Press Run prune-logs in 102',
      about: 'The plan shows the script, its hash and its arguments.',
      person: 'alice',
      press: 'Run prune-logs',
      happened: () => audit.has('request', own),
    },
    approvalStep(audit, own, 'Approve the script as Oscar', 'Its output is on the card, and the alert is resolved.'),
  ];
}

/** This node needs no reboot, so the tour goes on within seconds. */
function updateSteps(audit: Audit): readonly GuideStep[] {
  const command = 'node update';
  const own = { command, options: { node: 'ovh4' } };
  return [
    {
      part: 'Updates',
      title: 'Ask to update ovh4',
      about: 'The plan shows its packages, and that it needs no reboot.',
      person: 'alice',
      send: `${command} ovh4`,
      happened: () => audit.has('request', own),
    },
    approvalStep(audit, own, 'Approve the update as Oscar', `To update every node in turn, type ${command} all.`),
  ];
}

/** The demo begins with two problems, which its first card names. */
function greenStatusSteps(audit: Audit): readonly GuideStep[] {
  const uncovered = '110,115,120,200,201';
  const backups = { command: 'backup run', options: { vmid: uncovered } };
  const replica = { command: 'replication add', vmid: 201 };
  const rule = { command: 'ha set', vmid: 201 };
  return [
    {
      part: 'Get a green status',
      title: `Add five guests to the backup job, then press ${RUN_IT}`,
      about: 'The first card named them: they have no job.',
      person: 'alice',
      send: 'backup cover',
      happened: () => audit.has('done', 'backup cover'),
    },
    {
      title: `Back them up now, then press ${RUN_IT}`,
      about: 'A job is only a promise. Green means that the backups are there.',
      person: 'alice',
      send: `backup run ${uncovered}`,
      happened: () => audit.has('done', backups),
    },
    {
      title: `Replicate docker-prod, then press ${RUN_IT}`,
      about: 'HA manages it, but no other node has a copy of its disk.',
      person: 'alice',
      send: 'replication add 201 ovh2',
      happened: () => audit.has('done', replica),
    },
    {
      title: 'Ask to keep it on those two nodes',
      about: 'Otherwise HA may still choose a node without a copy.',
      person: 'alice',
      send: 'ha set 201 nodes:ovh1,ovh2 strict:yes',
      happened: () => audit.has('request', rule),
    },
    approvalStep(audit, rule, 'Approve the rule as Oscar', 'HA now starts it only where its disk is.'),
    {
      title: 'Look at the status',
      about: 'The tick comes when monitoring has seen all that, within a minute or two.',
      person: 'alice',
      send: 'status',
      happened: () => audit.has('read', 'cluster status', rule),
    },
  ];
}

function failedNodeSteps({ world }: Simulator, audit: Audit): readonly GuideStep[] {
  const node = 'ovh2';
  const recovery = { command: 'ct recover', vmid: 104 };
  return [
    {
      part: 'A node fails',
      title: `Turn off ${node}`,
      about: 'It runs 103 nutrition, which HA manages, and 104 mongodb, which it does not.',
      flip: { id: node, on: false },
      happened: () => hasFailed(world, node),
    },
    {
      title: 'Wait until HA has started 103 elsewhere',
      about: 'About 2 minutes, as on a real cluster. The alert says what is lost and what to do.',
      happened: () => hasFailed(world, node) && world.guest(103)?.node !== node && world.guest(103)?.running === true,
    },
    {
      title: `Press Keep lost changes, then ${RUN_IT}`,
      about: `Otherwise replication or HA deletes the last changes of 103 when ${node} is back.`,
      person: 'alice',
      press: 'Keep lost changes',
      happened: () => audit.has('done', 'replication keep'),
    },
    {
      title: 'Press Start 104 elsewhere',
      about: 'The plan shows the age of its replica.',
      person: 'alice',
      press: 'Start 104 elsewhere',
      happened: () => audit.has('request', recovery),
    },
    approvalStep(audit, recovery, 'Approve the start as Oscar', '104 starts from its replica.'),
    ...returnSteps(world, audit, node),
  ];
}

/** `done` means that a request ran to its end. */
type Fact = 'read' | 'request' | 'done';

/** A command, or only some uses of it. Visitors make requests of their own, which no step may approve. */
type Wanted =
  | string
  | { readonly command: string; readonly vmid?: number; readonly who?: string; readonly options?: object };

interface Audit {
  /** With `afterDone`, only what has happened since that request was done counts. */
  has(fact: Fact, wanted: Wanted, afterDone?: Wanted): Promise<boolean>;
  /** Finds the id of the newest such request that has not ended. */
  findOpenRequest(wanted: Wanted): Promise<string | undefined>;
}

function isWanted({ body, who }: AuditEntry, wanted: Wanted): boolean {
  if (typeof wanted === 'string') return body['command'] === wanted;
  const { command, vmid = body['vmid'], who: asker = who, options = {} } = wanted;
  const typed = isRecord(body['options']) ? body['options'] : {};
  const hasOptions = Object.entries(options).every(([name, value]) => typed[name] === value);
  return body['command'] === command && body['vmid'] === vmid && who === asker && hasOptions;
}

const PAGE_SIZE = 200;

export function followAudit(store: Pick<Store, 'auditFrom'>): Audit {
  const facts: { readonly fact: Fact; readonly asked: AuditEntry }[] = [];
  const open = new Map<string, AuditEntry>();
  let lastSeq = 0;
  const note = (entry: AuditEntry) => {
    const { id, kind, body } = entry;
    if (kind === 'read' || kind === 'request') facts.push({ fact: kind, asked: entry });
    if (kind === 'request') open.set(id, entry);
    const asked = open.get(id);
    if (kind !== 'outcome' || !asked) return;
    if (body['state'] === 'done') facts.push({ fact: 'done', asked });
    // A run whose result is unknown may still end as done.
    if (body['state'] !== 'in-doubt') open.delete(id);
  };
  const readNewEntries = async () => {
    for (;;) {
      const page = await store.auditFrom(lastSeq, PAGE_SIZE);
      // Two checks may have read the same page.
      for (const entry of page.filter(({ seq }) => seq > lastSeq)) note(entry);
      lastSeq = Math.max(lastSeq, page.at(-1)?.seq ?? 0);
      if (page.length < PAGE_SIZE) return;
    }
  };
  return {
    async has(fact, wanted, afterDone) {
      await readNewEntries();
      const from = afterDone
        ? facts.findIndex((entry) => entry.fact === 'done' && isWanted(entry.asked, afterDone))
        : 0;
      return from >= 0 && facts.slice(from).some((entry) => entry.fact === fact && isWanted(entry.asked, wanted));
    },
    async findOpenRequest(wanted) {
      await readNewEntries();
      return [...open.values()].findLast((entry) => isWanted(entry, wanted))?.id;
    },
  };
}
