import type { Simulator } from '../../adapters/simulator/index.ts';
import type { Guide, GuideStep } from '../../adapters/web/index.ts';
import type { AuditEntry } from '../core/plans/request.ts';
import type { Store } from '../core/store/store.ts';
import { RUN_IT } from '../core/text/common-words.ts';
import { howToSetUp } from './how-to-call.ts';

/** Makes the guided tour of the demo. The simulated cluster and the audit show which of its steps are done. */
export function demoGuide(simulator: Simulator, store: Pick<Store, 'auditFrom'>): Guide {
  const audit = followAudit(store);
  return {
    steps: [
      ...newContainerSteps(audit),
      ...sshAccessSteps(audit),
      replicationStep(audit),
      quorumStep(audit),
      ...brokenFileSteps(audit),
      ...failedBackupSteps(simulator),
      ...ownScriptSteps(simulator, audit),
      ...updateSteps(audit),
      ...failedNodeSteps(simulator, audit),
    ],
    afterwards: howToSetUp(),
  };
}

const WIKI = 117;

function failedBackupSteps({ effects, tasks, world }: Simulator): readonly GuideStep[] {
  const failed = `ERROR: Backup of VM ${WIKI} failed`;
  return [
    {
      part: 'A backup fails',
      title: `Lock container ${WIKI} wiki`,
      about: 'The nightly backup runs now, and fails for it. Read what is posted.',
      flip: { id: 'guest-lock', on: false },
      happened: () => tasks.of('ovh1').some(({ log }) => log.some((line) => line.startsWith(failed))),
    },
    {
      title: 'Unlock it',
      about: 'In chat: unlock 117. The card offers Retry some seconds later.',
      flip: { id: 'guest-lock', on: true },
      happened: () => world.guest(WIKI)?.lock === undefined,
    },
    {
      title: `Press Retry ${WIKI}, then ${RUN_IT}`,
      about: 'The alert is resolved when the backup is there.',
      person: 'alice',
      press: 'Retry',
      happened: () =>
        effects.all.some(({ kind, id, by }) => kind === 'backup' && id === `${WIKI}` && by.startsWith('bascule@pve')),
    },
  ];
}

const approvalStep = (audit: Audit, command: string, title: string, about: string): GuideStep => ({
  title,
  about,
  person: 'oscar',
  press: 'Approve',
  happened: () => audit.has('done', command),
});

function newContainerSteps(audit: Audit): readonly GuideStep[] {
  const command = 'ct create';
  return [
    {
      part: 'Create a container',
      title: 'Ask for a container',
      about: 'You see the whole plan before anything happens.',
      person: 'alice',
      fill: `${command} hello node:ovh1`,
      happened: () => audit.has('request', command),
    },
    approvalStep(audit, command, 'Approve the container as Oscar', 'Nobody can approve their own request.'),
  ];
}

function sshAccessSteps(audit: Audit): readonly GuideStep[] {
  const command = 'ssh grant';
  return [
    {
      part: 'Give SSH access',
      title: 'Ask for access to wiki',
      about: 'The keys come from the GitHub account of Alice.',
      person: 'alice',
      fill: `${command} @alice wiki`,
      happened: () => audit.has('request', command),
    },
    approvalStep(audit, command, 'Approve the access as Oscar', 'The result shows the ssh command to type.'),
  ];
}

const replicationStep = (audit: Audit): GuideStep => ({
  part: 'Replicate a guest',
  title: `Replicate off-query, then press ${RUN_IT}`,
  about: 'You confirm a routine change yourself. The first copy can take a minute.',
  person: 'alice',
  fill: 'replication add off-query ovh3',
  happened: () => audit.has('done', 'replication add'),
});

const quorumStep = (audit: Audit): GuideStep => ({
  part: 'Check quorum',
  title: 'See how many nodes may fail',
  about: 'A command that only reads needs no approval.',
  person: 'alice',
  fill: 'quorum',
  happened: () => audit.has('read', 'quorum'),
});

function brokenFileSteps(audit: Audit): readonly GuideStep[] {
  const file = 'vmid:103 path:/etc/nginx/nginx.conf';
  return [
    {
      part: 'Get a file back',
      title: 'Find its older versions',
      about: 'In snapshots, replicas and backups.',
      person: 'alice',
      fill: `file versions ${file}`,
      happened: () => audit.has('read', 'file versions'),
    },
    {
      title: `Restore one, then press ${RUN_IT}`,
      about: 'It is saved next to the current file.',
      person: 'alice',
      fill: `file restore ${file} from:"older 1"`,
      happened: () => audit.has('done', 'file restore'),
    },
  ];
}

function ownScriptSteps({ world }: Simulator, audit: Audit): readonly GuideStep[] {
  const command = 'script prune-logs';
  return [
    {
      part: 'A recipe of your own',
      title: 'Let a log fill the disk of container 102',
      about: 'The config of this site names a script for such an alert.',
      flip: { id: 'container-disk', on: false },
      happened: async () => world.guest(102)?.filled?.['rootfs'] !== undefined || audit.has('request', command),
    },
    {
      title: 'Press Run prune-logs in 102',
      about: 'The plan shows the script, its hash and its arguments.',
      person: 'alice',
      press: 'Run prune-logs',
      happened: () => audit.has('request', command),
    },
    approvalStep(
      audit,
      command,
      'Approve the script as Oscar',
      'Its output is on the card, and the alert is resolved.',
    ),
  ];
}

/** This node needs no reboot, so the tour goes on within seconds. */
function updateSteps(audit: Audit): readonly GuideStep[] {
  const command = 'node update';
  return [
    {
      part: 'Updates',
      title: 'Ask to update ovh4',
      about: 'The plan shows its packages, and that it needs no reboot.',
      person: 'alice',
      fill: `${command} ovh4`,
      happened: () => audit.has('request', command),
    },
    approvalStep(audit, command, 'Approve the update as Oscar', `To update every node in turn, type ${command} all.`),
  ];
}

function failedNodeSteps({ world }: Simulator, audit: Audit): readonly GuideStep[] {
  const node = 'ovh2';
  return [
    {
      part: 'A node fails',
      title: `Turn off ${node}`,
      about: 'It runs 103 nutrition, which HA manages, and 104 mongodb, which it does not.',
      flip: { id: node, on: false },
      happened: () => !world.node(node).powered,
    },
    {
      title: 'Wait until HA has started 103 elsewhere',
      about: 'About 2 minutes, as on a real cluster. The alert says what is lost and what to do.',
      happened: () => world.guest(103)?.node !== node && world.guest(103)?.running === true,
    },
    {
      title: 'Press Keep lost changes',
      about: `Otherwise replication or HA deletes the last changes of 103 when ${node} is back. Approve it as Oscar.`,
      person: 'alice',
      press: 'Keep lost changes',
      happened: () => audit.has('done', 'replication keep'),
    },
    {
      title: `Turn ${node} on again`,
      about: 'The alert says what is left to do, and has the buttons for it.',
      flip: { id: node, on: true },
      happened: () => world.node(node).powered,
    },
  ];
}

/** `done` means that a request ran to its end. */
type Fact = 'read' | 'request' | 'done';

interface Audit {
  has(fact: Fact, command: string): Promise<boolean>;
}

const PAGE_SIZE = 200;

function followAudit(store: Pick<Store, 'auditFrom'>): Audit {
  const facts: { readonly fact: Fact; readonly asked: AuditEntry['body'] }[] = [];
  const requests = new Map<string, AuditEntry['body']>();
  let lastSeq = 0;
  const readNewEntries = async () => {
    for (;;) {
      const page = await store.auditFrom(lastSeq, PAGE_SIZE);
      for (const { seq, id, kind, body } of page) {
        lastSeq = Math.max(lastSeq, seq);
        if (kind === 'request') requests.set(id, body);
        if (kind === 'read' || kind === 'request') facts.push({ fact: kind, asked: body });
        if (kind === 'outcome' && body['state'] === 'done') facts.push({ fact: 'done', asked: requests.get(id) ?? {} });
      }
      if (page.length < PAGE_SIZE) return;
    }
  };
  return {
    async has(fact, command) {
      await readNewEntries();
      return facts.some((entry) => entry.fact === fact && entry.asked['command'] === command);
    },
  };
}
