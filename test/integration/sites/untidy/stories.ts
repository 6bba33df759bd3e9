import { appendFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { vmidsOfBackupJob } from '../../../../adapters/simulator/api/backup.ts';
import type { SimulatedGuest } from '../../../../adapters/simulator/cluster/state.ts';
import { UNTIDY_VMIDS } from '../../../../adapters/simulator/cluster/untidy-world.ts';
import { configuredGuestName, haSidOf } from '../../../../adapters/simulator/cluster/world.ts';
import type { Simulator } from '../../../../adapters/simulator/index.ts';
import { newSshKey } from '../../../../adapters/simulator/ssh-server.ts';
import { containerServicesOf } from '../../../../adapters/simulator/systems/services.ts';
import { DAY, toMs } from '../../../../src/core/basics/time-units.ts';

/** The rows of the table. The steps of a story build on each other, so that one bot serves many cells. */

/** One guest, as a step sees it. */
export interface Subject {
  readonly simulator: Simulator;
  readonly vmid: number;
  readonly noun: 'ct' | 'vm';
  /** As it was when the step began. */
  readonly before: SimulatedGuest;
  /** As it is now. It throws if the guest is gone. */
  readonly now: SimulatedGuest;
  /** The kinds of change that the cluster has seen for it since the step began. */
  readonly effects: readonly string[];
  /** The guests that have come since the step began. */
  readonly newGuests: readonly SimulatedGuest[];
  /** The id of the story's latest request. */
  readonly lastRequest: string | undefined;
}

export interface Step {
  /** `guest` stands for `ct` and `vm`. */
  readonly command: string;
  /** It tells several steps of one command apart. */
  readonly variant?: string;
  readonly options: (subject: Subject) => string;
  readonly given?: (subject: Subject) => void;
  readonly aim: (subject: Subject) => boolean;
  /** The traits of the guest that may differ afterwards. All others must stay, in every guest. */
  readonly changes?: RegExp;
  /** The step needs nothing that an earlier one has made, so it is asked also if that was refused. */
  readonly standsAlone?: true;
}

/** It runs the reverse proxy. */
const PROXY = UNTIDY_VMIDS.replicated;

const itself = ({ vmid }: Subject) => `${vmid}`;
const withOptions = (options: string) => (subject: Subject) => `${subject.vmid} ${options}`;
const named = (options: string) => (subject: Subject) => `vmid:${subject.vmid} ${options}`;

const runs = ({ now }: Subject) => now.running;
const isOff = ({ now }: Subject) => !now.running;
const firstDisk = ({ kind }: SimulatedGuest) => (kind === 'lxc' ? 'rootfs' : 'scsi0');
const lineOfFirstDisk = (guest: SimulatedGuest) => String(guest.config[firstDisk(guest)]);
const linesOf = ({ config }: SimulatedGuest) => Object.values(config).map(String);
const otherNode = ({ before }: Subject) => (before.node === 'pve3' ? 'pve1' : 'pve3');
const otherPool = ({ before }: Subject) =>
  lineOfFirstDisk(before).startsWith('local-zfs') ? 'local-lvm' : 'local-zfs';
const snapshotOf = ({ now }: Subject) => now.snapshots.find(({ name }) => name === 'before');
const haOf = ({ simulator, now }: Subject) => simulator.world.state.ha.resources.get(haSidOf(now));
const backupsOf = ({ simulator, vmid }: Subject) => simulator.backups.of(vmid);
const hasFreshBackup = (subject: Subject) =>
  backupsOf(subject).some(({ ctime }) => ctime > subject.simulator.world.clock.now() / 1000 - 3600);
const backupJobsOf = ({ simulator: { world }, vmid }: Subject) =>
  [...world.state.backupJobs.values()].filter((job) => vmidsOfBackupJob(job, world.state).includes(vmid));
const ownJob = ({ vmid }: Subject) => (vmid === UNTIDY_VMIDS.backupServer ? 'backup-keeper' : 'backup-nightly');
const isInOwnJob = (subject: Subject) => backupJobsOf(subject).some(({ id }) => id === ownJob(subject));
const replicationOf = (subject: Subject) =>
  [...subject.simulator.world.state.jobs.values()].find(
    ({ guest, target }) => guest === subject.vmid && target === otherNode(subject),
  );
const replicationJob = (subject: Subject) => `${replicationOf(subject)?.id}`;
const replicaOf = (subject: Subject) =>
  subject.simulator.world.volumeOn(otherNode(subject), lineOfFirstDisk(subject.now).replace(/,.*/, ''));
const hasOneCopy = ({ newGuests, now }: Subject) => newGuests.length === 1 && newGuests[0]?.kind === now.kind;
const pathIn = ({ simulator, vmid }: Subject, path: string) => join(simulator.files(vmid), path);
const textIn = (subject: Subject, path: string) =>
  existsSync(pathIn(subject, path)) ? readFileSync(pathIn(subject, path), 'utf8') : '';
const keysOfOscar = (subject: Subject) => textIn(subject, 'home/oscar/.ssh/authorized_keys');
const hasKeysOfOscar = (subject: Subject) =>
  subject.simulator.github.keys('oscar').every((key) => keysOfOscar(subject).includes(key.split(' ')[1] ?? ''));
const proxyFile = ({ simulator, vmid }: Subject) =>
  join(simulator.files(PROXY), `etc/nginx/conf.d/bascule-site${vmid}.example.org.conf`);

/** The disk that `disk add` has made becomes an unused one, as after Detach in Proxmox. */
function detachAddedDisk({ now }: Subject): void {
  const [key = '', line] = Object.entries(now.config).find(([, value]) => /size=7G/.test(String(value))) ?? [];
  now.config['unused0'] = String(line).replace(/,.*/, '');
  delete now.config[key];
}

const NINAS_KEYS = 'home/nina/.ssh/authorized_keys';

function addNinaByHand(subject: Subject): void {
  appendFileSync(pathIn(subject, 'etc/passwd'), 'nina:x:1500:1500::/home/nina:/bin/bash\n');
  appendFileSync(pathIn(subject, 'etc/shadow'), 'nina:*:20000:0:99999:7:::\n');
  mkdirSync(pathIn(subject, dirname(NINAS_KEYS)), { recursive: true });
  writeFileSync(pathIn(subject, NINAS_KEYS), `${subject.simulator.github.keys('nina')[0]}\n`);
}

function startHangingBackup({ simulator, now, vmid }: Subject): void {
  const spec = { node: now.node, type: 'vzdump', id: `${vmid}`, caller: { full: 'root@pam', user: 'root@pam' } };
  simulator.tasks.start(spec, (run) => run.wait(toMs(DAY)));
}

const hangingTaskOf = ({ simulator, now, vmid }: Subject) =>
  simulator.tasks.of(now.node).find(({ id, status }) => id === `${vmid}` && status === 'running');

const hasAddedDisk = ({ now }: Subject) => linesOf(now).some((line) => line.includes('size=7G'));
const mountPath = ({ noun }: Subject) => (noun === 'ct' ? 'path:/srv/more' : '');
const ADDED_DISK = /^(mp|scsi|unused)\d/;

// biome-ignore format: this is a table
export const STORIES: Readonly<Record<string, readonly Step[]>> = {
  power: [
    { command: 'guest reboot', options: itself, aim: ({ before, now }) => now.running && now.startedAt !== before.startedAt },
    { command: 'guest shutdown', options: itself, aim: isOff, changes: /^running$/ },
    { command: 'guest start', options: itself, aim: runs, changes: /^running$/ },
    { command: 'guest stop', options: itself, aim: isOff, changes: /^running$/ },
  ],
  settings: [
    { command: 'guest rename', options: ({ vmid }) => `${vmid} renamed${vmid}`, aim: ({ now, vmid }) => configuredGuestName(now) === `renamed${vmid}`, changes: /^(hostname|name)$/ },
    { command: 'set', options: withOptions('tags:checked onboot:no'), aim: ({ now }) => now.config['tags'] === 'checked' && !Number(now.config['onboot']), changes: /^(tags|onboot)$/, standsAlone: true },
    { command: 'rules except', options: withOptions('onboot reason:test'), aim: ({ now }) => /onboot/.test(`${now.config['description']}${now.config['tags']}`), changes: /^tags$/ },
    { command: 'rules enforce', options: withOptions('onboot'), aim: ({ now }) => !/onboot/.test(`${now.config['description']}${now.config['tags']}`), changes: /^tags$/ },
    { command: 'rules fix', options: named('rule:onboot'), aim: (subject) => Number(subject.now.config['onboot']) === 1 || haOf(subject) !== undefined, changes: /^onboot$/ },
    { command: 'guest resize', variant: 'memory', options: withOptions('memory:6G'), aim: ({ now }) => Number(now.pending?.['memory'] ?? now.config['memory']) === 6144, changes: /^memory$/, standsAlone: true },
    { command: 'guest resize', variant: 'disk', options: ({ vmid, now }) => `${vmid} disk:+1G volume:${firstDisk(now)}`, aim: ({ before, now }) => lineOfFirstDisk(now) !== lineOfFirstDisk(before), changes: /^(rootfs|scsi0)$/, standsAlone: true },
    { command: 'guest unlock', options: itself, given: ({ now }) => Object.assign(now, { lock: 'backup' }), aim: ({ now }) => now.lock === undefined, changes: /^lock$/, standsAlone: true },
    { command: 'guest protect', options: itself, aim: ({ now }) => Number(now.config['protection']) === 1, changes: /^protection$/, standsAlone: true },
    { command: 'guest unprotect', options: itself, aim: ({ now }) => !Number(now.config['protection']), changes: /^protection$/ },
  ],
  snapshots: [
    { command: 'snapshot create', options: withOptions('before for:1d'), aim: (subject) => snapshotOf(subject) !== undefined },
    { command: 'snapshot extend', options: withOptions('before for:7d'), aim: (subject) => snapshotOf(subject)?.description !== subject.before.snapshots[0]?.description },
    { command: 'snapshot rollback', options: withOptions('before'), given: ({ now }) => Object.assign(now.config, { cores: 3 }), aim: ({ now }) => now.running && now.config['cores'] !== 3, changes: /^cores$/ },
    { command: 'snapshot delete', options: withOptions('before'), aim: (subject) => snapshotOf(subject) === undefined },
    { command: 'snapshot keep', options: itself, aim: ({ now }) => now.snapshots.some(({ name }) => name.includes('daily')), standsAlone: true },
  ],
  disks: [
    { command: 'disk add', options: (subject) => `${subject.vmid} disk:7 ${mountPath(subject)}`, aim: hasAddedDisk, changes: ADDED_DISK },
    { command: 'disk attach', options: (subject) => `${subject.vmid} volume:unused0 ${mountPath(subject)}`, given: detachAddedDisk, aim: hasAddedDisk, changes: ADDED_DISK },
    { command: 'disk remove', options: withOptions('volume:unused0'), given: detachAddedDisk, aim: ({ before, now, simulator }) => !simulator.world.volumeOn(now.node, String(before.config['unused0'])), changes: /^(unused0|protection)$/ },
    { command: 'disk move', options: (subject) => `${subject.vmid} storage:${otherPool(subject)} volume:${firstDisk(subject.now)}`, aim: (subject) => lineOfFirstDisk(subject.now).startsWith(otherPool(subject)), changes: /^unused0$/, standsAlone: true },
  ],
  migration: [
    { command: 'guest migrate', options: (subject) => `${subject.vmid} ${otherNode(subject)}`, aim: (subject) => subject.now.node === otherNode(subject), changes: /^node$/ },
  ],
  backups: [
    { command: 'backup run', options: itself, aim: hasFreshBackup },
    { command: 'backup test', options: itself, aim: ({ effects, newGuests }) => effects.includes('restore') && newGuests.length === 0, standsAlone: true },
    { command: 'backup delete', options: (subject) => `vmid:${subject.vmid} volume:${backupsOf(subject)[0]?.volid}`, aim: (subject) => backupsOf(subject).length === 1 && hasFreshBackup(subject), standsAlone: true },
  ],
  tasks: [
    { command: 'task stop', options: (subject) => `id:${hangingTaskOf(subject)?.upid}`, given: startHangingBackup, aim: (subject) => hangingTaskOf(subject) === undefined },
  ],
  'backup jobs': [
    { command: 'backup add', options: ({ vmid }) => `weekly${vmid} schedule:"sat 03:00" vmid:${vmid} storage:${vmid === UNTIDY_VMIDS.backupServer ? 'nas' : 'pbs'}`, aim: (subject) => backupJobsOf(subject).length === 2 },
    { command: 'backup exclude', options: (subject) => `${subject.vmid} job:${ownJob(subject)} reason:test`, aim: (subject) => !isInOwnJob(subject) },
    { command: 'backup cover', options: (subject) => `${subject.vmid} ${ownJob(subject)}`, aim: isInOwnJob, standsAlone: true },
  ],
  copies: [
    { command: 'guest restore', variant: 'copy', options: itself, aim: hasOneCopy },
    { command: 'clone', options: ({ vmid }) => `${vmid} twin${vmid}`, aim: hasOneCopy, standsAlone: true },
  ],
  overwrite: [
    { command: 'guest restore', variant: 'overwrite', options: withOptions('overwrite:yes'), given: ({ now }) => Object.assign(now.config, { cores: 3 }), aim: ({ now, effects }) => now.running && effects.includes('restore') && now.config['cores'] !== 3, changes: /^cores$/ },
  ],
  destruction: [
    { command: 'guest destroy', options: withOptions('backup:yes'), aim: (subject) => !subject.simulator.world.guest(subject.vmid) && hasFreshBackup(subject), changes: /./ },
  ],
  ha: [
    { command: 'ha add', options: itself, aim: (subject) => haOf(subject) !== undefined, changes: /^ha$/ },
    { command: 'ha set', options: withOptions('failback:no'), aim: (subject) => haOf(subject)?.failback === 0 },
    { command: 'ha remove', options: itself, aim: (subject) => haOf(subject) === undefined, changes: /^ha$/ },
  ],
  replication: [
    { command: 'replication add', options: (subject) => `${subject.vmid} ${otherNode(subject)}`, aim: (subject) => replicationOf(subject) !== undefined },
    { command: 'replication run', options: replicationJob, aim: (subject) => replicaOf(subject) !== undefined },
    { command: 'replication disable', options: replicationJob, aim: (subject) => replicationOf(subject)?.disable === true },
    { command: 'replication enable', options: replicationJob, aim: (subject) => !replicationOf(subject)?.disable },
    { command: 'replication renew', options: replicationJob, given: (subject) => Object.assign(replicaOf(subject) ?? {}, { notes: 'old' }), aim: (subject) => replicaOf(subject) !== undefined && replicaOf(subject)?.notes === undefined },
    { command: 'replication remove', options: replicationJob, aim: (subject) => replicationOf(subject) === undefined || replicationOf(subject)?.removeJob === 'full' },
  ],
  files: [
    { command: 'file restore', options: named('path:/etc/hosts from:latest overwrite:yes'), given: (subject) => writeFileSync(pathIn(subject, 'etc/hosts'), 'broken'), aim: (subject) => textIn(subject, 'etc/hosts').includes('localhost') },
    { command: 'file undo', options: ({ lastRequest }) => `id:${lastRequest}`, aim: (subject) => textIn(subject, 'etc/hosts') === 'broken' },
    { command: 'service restart', options: withOptions('nginx'), given: ({ now }) => containerServicesOf(now).units.set('nginx', 'failed'), aim: ({ now }) => containerServicesOf(now).units.get('nginx') !== 'failed', standsAlone: true },
    { command: 'proxy add', options: ({ vmid }) => `site${vmid}.example.org ${vmid} 80`, aim: (subject) => existsSync(proxyFile(subject)), standsAlone: true },
    { command: 'proxy remove', options: ({ vmid }) => `site${vmid}.example.org`, aim: (subject) => !existsSync(proxyFile(subject)) },
  ],
  access: [
    { command: 'ssh grant', options: named('person:oscar for:1h'), aim: hasKeysOfOscar },
    { command: 'ssh extend', options: named('person:oscar for:8h'), aim: (subject) => hasKeysOfOscar(subject) && subject.effects.length > 0 },
    { command: 'ssh sync', options: named('person:oscar'), given: ({ simulator }) => simulator.github.setKeys('oscar', [newSshKey().public]), aim: hasKeysOfOscar },
    { command: 'ssh revoke', options: named('person:oscar'), aim: (subject) => !keysOfOscar(subject).includes('ssh-') },
    { command: 'ssh adopt', options: named('user:nina person:nina'), given: addNinaByHand, aim: (subject) => textIn(subject, NINAS_KEYS).includes('bascule') },
  ],
};
