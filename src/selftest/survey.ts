import { schedulePerson } from '../access/people.ts';
import { changesOf } from '../core/changes/of-step.ts';
import type { Place } from '../core/chat.ts';
import type { ClusterReader, Storage } from '../core/cluster.ts';
import { Failed } from '../core/failure.ts';
import type { Hello } from '../core/nodes.ts';
import { covers } from '../core/pve/backup-jobs.ts';
import { scheduleText } from '../core/pve/calendar-event.ts';
import { DRAINS } from '../core/records-kept.ts';
import { places } from '../messages/places.ts';
import { policyAgainst, rightsAgainst } from './allowed.ts';
import { obstacleOf, planAgainst, planOf } from './asking.ts';
import { readerOf, type SelftestParts } from './parts.ts';
import { type Container, type Obstacle, type Site, STEP_NAMES, type StepName, type Wish } from './progress.ts';
import { NEEDS } from './steps.ts';

/** Looks at what the site has and lacks, before anything is asked of anybody. It changes nothing. */

type Skips = Partial<Record<StepName, Obstacle | undefined>>;

/** GiB. Any usual template fits. */
const LARGEST_DISK = 8;
const HAS_SNAPSHOTS = ['zfspool', 'btrfs', 'rbd', 'lvmthin'];
const VERBS = {
  grant: ['ct.users', 'ct.user.ensure', 'ct.user.remove', 'ct.keys.set'],
  file: ['file.versions', 'file.show', 'file.restore'],
} as const;

export async function survey(wish: Wish, parts: SelftestParts): Promise<Site> {
  const bare: Site = { cluster: wish.cluster, hostname: `selftest-${wish.id}`, skips: {}, notes: [], facts: {} };
  try {
    const site = await look(bare, wish, parts);
    return { ...site, skips: withFollowers(site, parts) };
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    return { ...bare, skips: withFollowers({ ...bare, skips: { create: obstacleOf(error.failure) } }, parts) };
  }
}

async function look(bare: Site, wish: Wish, parts: SelftestParts): Promise<Site> {
  const reader = readerOf(parts, wish.cluster);
  const [version, nodes, rights] = await Promise.all([reader.version(), reader.nodes(), reader.permissions()]);
  const facts = { pve: version.text, nodes: nodes.length };
  const mayCreate = [...rights.values()].some((granted) => granted.has('VM.Allocate'));
  if (!mayCreate) return { ...bare, facts, skips: { create: { cause: 'read-only-token' } } };
  const container = await placeContainer(bare, wish, reader, parts);
  if ('cause' in container) return { ...bare, facts, skips: { create: container } };
  const storages = await reader.storages(container.node);
  const type = storages.find(({ id }) => id === container.storage)?.type ?? '';
  const target = await targetFor(container, reader, parts);
  const backups = backupStorageOf(storages, target === undefined ? storages : await reader.storages(target), wish);
  const program = await programOn(container.node, wish.cluster, parts);
  const noZfs: Obstacle | undefined = type === 'zfspool' ? undefined : { cause: 'no-zfs' };
  const alone: Obstacle = { cause: nodes.length === 1 ? 'single-node' : 'no-other-node' };
  const lacks: Skips = {
    grant: programAgainst(VERBS.grant, program),
    snapshot: HAS_SNAPSHOTS.includes(type) ? undefined : { cause: 'no-snapshots' },
    file: noZfs ?? programAgainst(VERBS.file, program),
    replicate: target === undefined ? alone : noZfs,
    migrate: target === undefined ? alone : undefined,
    backup: backups ? undefined : whyNoBackups(storages, container.node, target, wish),
  };
  const storageOf = (step: StepName) => (step === 'backup' && backups ? backups.id : container.storage);
  for (const step of STEP_NAMES)
    lacks[step] ??= rightsAgainst(step, rights, { ...container, storage: storageOf(step) }, parts);
  return {
    ...bare,
    container,
    target,
    backupStorage: backups?.id,
    skips: lacks,
    notes: [...(await jobNotes(container, target, reader)), ...(backups?.type === 'pbs' ? [pbsNote(backups)] : [])],
    facts: {
      ...facts,
      program: 'version' in program ? program.version : undefined,
      storage: type,
      backupStorage: backups?.type,
    },
  };
}

/** Adds what policies allow to nobody, and what needs a step that is skipped. */
function withFollowers(site: Site, parts: SelftestParts): Site['skips'] {
  const place = placeOf(site.cluster, parts);
  // Of several refusals, that of whoever has most roles says best what is in the way.
  const people = parts.people.mayBeHere.toSorted((a, b) => b.roles.length - a.roles.length);
  const skips: Skips = {};
  for (const step of STEP_NAMES) {
    const refusals = people.map((person) => policyAgainst(step, { person, place }, site, parts));
    const forbidden = refusals.includes(undefined) ? undefined : refusals[0];
    const isOrphan = NEEDS[step].some((earlier) => skips[earlier]);
    skips[step] = site.skips[step] ?? (isOrphan ? { cause: 'needs-earlier' } : forbidden);
  }
  return skips;
}

const placeOf = (cluster: string, { config }: SelftestParts): Place =>
  places(config, cluster)[0] ?? { platform: 'web', channel: '' };

/** `ct create` chooses, as it would for anybody. That plan is only read. */
async function placeContainer(
  { cluster, hostname }: Site,
  wish: Wish,
  reader: ClusterReader,
  parts: SelftestParts,
): Promise<Container | Obstacle> {
  const { ct } = parts.planning.defaults(cluster);
  const storage = wish.storage ?? ct.storage;
  const template = wish.template ?? ct.template;
  const size = { cores: '1', memory: String(Math.min(ct.memory, 512)), disk: String(Math.min(ct.disk, LARGEST_DISK)) };
  const wanted = { hostname, storage, template, ...size, protection: 'no', backup: 'no', replicate: 'no' };
  const order = { command: 'ct create', options: { ...wanted, ...(wish.node ? { node: wish.node } : {}) } };
  try {
    const plan = await planOf(
      order,
      { person: schedulePerson('selftest'), place: placeOf(cluster, parts) },
      cluster,
      parts,
    );
    const { vmid = 0, node = '', tags = [], pool } = plan.target;
    const made = changesOf(plan).find((change) => change.kind === 'create');
    const chosen = made?.given['rootfs']?.split(':')[0] ?? storage;
    return planAgainst(plan) ?? { vmid, node, storage: chosen, tags, pool, options: { ...wanted, node } };
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    const obstacle = obstacleOf(error.failure);
    const isAboutSite = ['bad-input', 'not-found', 'conflict'].includes(error.failure.kind);
    if (!isAboutSite) return obstacle;
    const cause = (await hasTemplate(template, wish.node, reader)) ? 'no-place' : 'no-template';
    return { cause, detail: `${error.failure.why}\nNext: choose with --node, --storage or --template` };
  }
}

async function hasTemplate(wanted: string, named: string | undefined, reader: ClusterReader): Promise<boolean> {
  const up = (await reader.nodes()).filter(({ online }) => online).map(({ name }) => name);
  const asked = up.filter((name) => name.toLowerCase() === named?.toLowerCase());
  for (const node of asked.length > 0 ? asked : up)
    if ((await reader.templates(node)).some(({ volid }) => volid.toLowerCase().includes(wanted.toLowerCase())))
      return true;
  return false;
}

/** The nodes that the house replicates to come first. */
async function targetFor(container: Container, reader: ClusterReader, parts: SelftestParts) {
  const { bridge, replicateTo } = parts.planning.defaults(reader.name).ct;
  const others = (await reader.nodes()).filter(({ name, online }) => online && name !== container.node);
  const isUsual = ({ name }: { readonly name: string }) => Number(replicateTo.includes(name));
  for (const { name } of others.toSorted((a, b) => isUsual(b) - isUsual(a))) {
    if (await parts.store.keptRecord(DRAINS, `${reader.name}/${name}`)) continue;
    const [storages, bridges] = await Promise.all([reader.storages(name), reader.bridges(name)]);
    if (bridges.includes(bridge) && storages.some(({ id, active }) => active && id === container.storage)) return name;
  }
  return undefined;
}

/** One that both nodes have, since the move may be left out. A backup server comes last: it often lets nobody delete. */
function backupStorageOf(here: readonly Storage[], there: readonly Storage[], { backupStorage }: Wish) {
  const takesBackups = ({ active, content }: Storage) => active && content.includes('backup');
  const isServer = ({ type }: Storage) => Number(type === 'pbs');
  return here
    .filter((one) => takesBackups(one) && there.some((other) => other.id === one.id && takesBackups(other)))
    .filter(({ id }) => backupStorage === undefined || id === backupStorage)
    .toSorted((a, b) => isServer(a) - isServer(b) || (b.free ?? 0) - (a.free ?? 0))[0];
}

function whyNoBackups(here: readonly Storage[], node: string, target: string | undefined, wish: Wish): Obstacle {
  const { backupStorage } = wish;
  if (backupStorage === undefined) return { cause: 'no-backup-storage' };
  const named = here.find(({ id }) => id === backupStorage);
  if (named && !named.content.includes('backup')) return { cause: 'takes-no-backups', detail: backupStorage };
  return { cause: 'backup-storage-away', detail: `${backupStorage} on ${named?.active ? (target ?? node) : node}` };
}

const pbsNote = ({ id }: Storage): string =>
  `${id} is a backup server. If it does not let Proxmox VE delete backups, you have to delete this one there.`;

async function programOn(node: string, cluster: string, { planning }: SelftestParts): Promise<Hello | Obstacle> {
  const nodes = planning.nodes(cluster);
  if (!nodes.has(node)) return { cause: 'no-ssh', detail: node };
  try {
    return await nodes.hello(node);
  } catch (error) {
    if (error instanceof Failed) return obstacleOf(error.failure);
    throw error;
  }
}

function programAgainst(verbs: readonly string[], program: Hello | Obstacle): Obstacle | undefined {
  if ('cause' in program) return program;
  if (verbs.some((verb) => !program.known.includes(verb)))
    return { cause: 'old-program', detail: 'bascule setup node prints the current one' };
  const forbidden = verbs.filter((verb) => !program.verbs.includes(verb));
  return forbidden.length > 0 ? { cause: 'node-forbids', detail: forbidden.join(', ') } : undefined;
}

/** A job for all guests or for its pool takes it without being told to, and no job is changed for a test. */
async function jobNotes(container: Container, target: string | undefined, reader: ClusterReader) {
  try {
    const takes = (await reader.backupJobs()).filter(
      (job) => job.enabled && [container.node, target].some((node) => node && covers(job, { ...container, node })),
    );
    return takes.map(
      ({ id, pool, schedule }) =>
        `Backup job ${id} takes ${pool ? `the pool ${pool}` : 'all guests'}, so this container too if the job runs meanwhile (${scheduleText(schedule)}). The job is not changed.`,
    );
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    return ['Whether a backup job would take the container is unknown: the bot cannot read the jobs.'];
  }
}
