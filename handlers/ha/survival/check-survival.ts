import { ALERT_KEYS } from '../../../src/core/alerts/alert-keys.ts';
import type { Outcome, SurvivalNotes } from '../../../src/core/alerts/outcome.ts';
import type { CommandOffer } from '../../../src/core/chat/card.ts';
import type { ClusterReader, Guest, GuestDetail, Node } from '../../../src/core/cluster/cluster.ts';
import { haServiceFor, isHaDisarmed } from '../../../src/core/ha/ha.ts';
import { haFailoverOf } from '../../../src/core/ha/ha-moves.ts';
import { mayHaveOldDisks, type Survival } from '../../../src/core/ha/survival.ts';
import type {
  CheckSurvival,
  SurvivalCheck,
  SurvivalScene,
  SurvivalVerdict,
} from '../../../src/core/ha/survival-check.ts';
import { backupJobIncludes } from '../../../src/core/pve/backup-jobs.ts';
import { hasPrivilegeOnPath } from '../../../src/core/pve/token-privileges.ts';
import { inSlices, mapWithLimit } from '../../../src/core/waiting/slices.ts';
import { backupJobStorage } from '../../backup/inventory/storages.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import {
  adviceToSurvive,
  type FailoverFacts,
  jobsOfGuest,
  readFailoverFacts,
  survivalOf,
  withAllNodesUp,
} from './ha-forecast.ts';
import { absentReplicasOf, filesIn, listStorages } from './storage-listings.ts';

/** Has the judge look at every guest for monitoring. It judges the set-up: no node counts as away, and no storage as failed. */
export const checkSurvival: CheckSurvival = async (scene) => {
  const { reader, last } = scene;
  const [nodes, guests, services, jobs] = await Promise.all([
    reader.nodes(),
    reader.guests(),
    reader.haServices(),
    reader.replicationJobs(),
  ]);
  const isBackedUpOnlyThere = await readLocalBackupTest(reader);
  const replicated = new Set(jobs.map(({ guest }) => guest));
  const isPromised = (guest: Guest) => replicated.has(guest.vmid) || haServiceFor(guest, services) !== undefined;
  const promised = guests.filter(isPromised);
  const check = promised.length > 0 ? await checkPromised(promised, nodes, scene) : { ...last, verdicts: {} };

  const verdicts: Record<number, SurvivalVerdict> = { ...check.verdicts };
  for (const guest of guests.filter((one) => !isPromised(one) && isBackedUpOnlyThere(one)))
    verdicts[guest.vmid] = { outcome: { ...subjectOf(guest), state: 'good', survival: { isBackedUpOnlyThere: true } } };
  return { nodes: {}, ...check, verdicts, isHaDisarmed: isHaDisarmed(await reader.haManager()) };
};

/** A guest without any backup job has an alert of its own, and so has a token that may not read the jobs. */
async function readLocalBackupTest(reader: ClusterReader): Promise<(guest: Guest) => boolean> {
  const [jobs, storages] = await Promise.all([
    attempt(() => reader.backupJobs()),
    attempt(() => reader.backupStorages()),
  ]);
  const local = new Set(answerOf(storages)?.flatMap(({ id, shared }) => (shared ? [] : id)));
  return (guest) => {
    const own = (answerOf(jobs) ?? []).filter((job) => job.enabled && backupJobIncludes(job, guest));
    return own.length > 0 && own.every((job) => local.has(backupJobStorage(job)));
  };
}

const subjectOf = ({ vmid, name, type, node }: Guest) =>
  ({ question: 'survival', guest: { vmid, name, type }, node, alertKey: ALERT_KEYS.survival.of({ vmid }) }) as const;

async function checkPromised(
  guests: readonly Guest[],
  all: readonly Node[],
  scene: SurvivalScene,
): Promise<SurvivalCheck> {
  const { reader, last } = scene;
  // A node that reports nothing would have each of its storages asked, and one of them may hang.
  const present = all.filter(({ online, isUnreported }) => online && !isUnreported).map(({ name }) => name);
  const reachable = guests.filter(({ node }) => present.includes(node));
  const hosts = reachable.map(({ node }) => node);
  const [fresh, read] = await Promise.all([
    readFailoverFacts(reader, hosts, present),
    mapWithLimit(reachable, async (guest): Promise<GuestDetail | undefined> => {
      const setup = await scene.setupOf(guest);
      return setup && { ...guest, ...setup, next: setup };
    }),
  ]);
  const details = read
    .filter((detail) => detail !== undefined)
    .filter((detail) => !fresh.unreachable.has(detail.node) || jobsOfGuest(detail, fresh).length === 0);
  const nodes = knownNodes(fresh, last?.nodes ?? {});
  const listing = await listStorages(details, fresh, scene);
  const notes = await mapWithLimit(details, async (guest) => {
    const devices = await readMappedDevices(guest, fresh, scene);
    const replicas = absentReplicasOf(guest, fresh, listing);
    const unchecked = [devices.unchecked ?? [], replicas.unchecked ?? []].flat();
    return [guest.vmid, { ...devices, ...replicas, unchecked: unchecked.length > 0 ? unchecked : undefined }] as const;
  });
  const facts = { ...asSetUp(fresh, nodes), files: filesIn(listing), monitored: new Map(notes) };

  const verdicts: Record<number, SurvivalVerdict> = {};
  for (const guest of guests) {
    const why = present.includes(guest.node) ? 'not checked: its config or its replication cannot be read' : undefined;
    // What is wrong with a guest on an absent node, the alert of that node says.
    const outcome: Outcome = why
      ? { ...subjectOf(guest), state: 'unknown', why }
      : { ...subjectOf(guest), state: 'good' };
    verdicts[guest.vmid] = { outcome, isUnread: true, isUndecided: !why };
  }
  const judged = await inSlices(details, (slice) => slice.map((one) => [one.vmid, verdictOn(one, facts)] as const), 10);
  return { verdicts: { ...verdicts, ...Object.fromEntries(judged) }, nodes, listing };
}

/** A node that does not answer keeps what it last had. */
function knownNodes({ nodes, storages, bridges }: FailoverFacts, last: SurvivalCheck['nodes']): SurvivalCheck['nodes'] {
  const entries = nodes.map(({ name, cores, memoryTotal, architecture }) => {
    const before = last[name];
    const known = {
      cores: cores || before?.cores,
      memoryTotal: memoryTotal || before?.memoryTotal,
      architecture: architecture ?? before?.architecture,
      // A storage that has failed has an alert of its own.
      storages: storages.get(name)?.map((one) => ({ ...one, active: !one.disabled })) ?? before?.storages,
      bridges: bridges.get(name) ?? before?.bridges,
    };
    return [name, known] as const;
  });
  return Object.fromEntries(entries);
}

function asSetUp(fresh: FailoverFacts, known: SurvivalCheck['nodes']): FailoverFacts {
  const entries = Object.entries(known);
  return withAllNodesUp({
    ...fresh,
    // The advice names the first node that lacks something, and a job to one that is off would be refused.
    nodes: fresh.nodes
      .toSorted((a, b) => Number(b.online) - Number(a.online))
      .map((node) => {
        const { cores, memoryTotal, architecture } = known[node.name] ?? {};
        return { ...node, cores, memoryTotal, architecture };
      }),
    storages: new Map(entries.flatMap(([name, { storages }]) => (storages ? [[name, storages] as const] : []))),
    bridges: new Map(entries.flatMap(([name, { bridges }]) => (bridges ? [[name, bridges] as const] : []))),
  });
}

/** Proxmox says which nodes lack a mapped device only to a token that may migrate the guest, and not while that is locked. */
async function readMappedDevices(
  guest: GuestDetail,
  { rights }: FailoverFacts,
  { reader, last }: SurvivalScene,
): Promise<Pick<SurvivalNotes, 'unmapped' | 'hasUncheckedDevices'> & { readonly unchecked?: string }> {
  const devices = (guest.devices ?? []).flatMap(({ key, mapping }) => (mapping ? [{ key, mapping }] : []));
  if (devices.length === 0) return {};
  const unseen = (why: string) =>
    ({ unchecked: `whether other nodes have its mapped devices, which ${why}`, hasUncheckedDevices: true }) as const;
  if (!hasPrivilegeOnPath(rights, `/vms/${guest.vmid}`, 'VM.Migrate')) return unseen('the bot’s token cannot see');
  const obstacles = answerOf(await attempt(() => reader.migrationObstacles(guest)));
  if (!obstacles) {
    const unmapped = last?.verdicts[guest.vmid]?.outcome.survival?.unmapped;
    return unmapped ? { unmapped } : unseen('Proxmox did not say');
  }
  const lacking = (key: string) =>
    [...obstacles.nodes].flatMap(([node, has]) => (has.devices.includes(key) ? node : []));
  return { unmapped: Object.fromEntries(devices.map(({ key, mapping }) => [mapping, lacking(key)])) };
}

/** Only what HA promises is a problem. What a person would have to start keeps the tick, and is named under it. */
function verdictOn(guest: GuestDetail, facts: FailoverFacts): SurvivalVerdict {
  const survival = survivalOf(guest, facts);
  const { by, to, fails, unknown, whyDisksAreUnknown } = survival;
  const notes: SurvivalNotes = facts.monitored?.get(guest.vmid) ?? {};
  const subject = { ...subjectOf(guest), survival: notes };
  const good = (remark?: string): Outcome => ({ ...subject, state: 'good', survival: { ...notes, remark } });
  if (by !== 'ha') return { outcome: good(fails?.pending ? undefined : fails?.why) };

  // A rule that is not understood does not matter if every node fits.
  const doubt = fails && (unknown ?? whyDisksAreUnknown);
  if (doubt) return { outcome: { ...subject, state: 'unknown', why: `not checked: ${doubt}` } };
  if (to.length === 0) return { outcome: good('HA’s rules allow it no other node') };
  if (!fails) return { outcome: good(), isUnderHa: true };
  // The outcome of the replica covers both, and `recover` disables jobs on purpose.
  if (mayHaveOldDisks(fails)) return { outcome: good(), isUndecided: true };
  const failover = haFailoverOf(facts.ha, guest.vmid);
  return {
    outcome: { ...subject, state: 'bad', why: fails.why, reasons: [fails.kind] },
    next: adviceToSurvive(guest, survival, facts),
    offers: offersToReplicate(guest, survival),
    isUndecided: failover.will === 'not-start' && failover.because === 'not-wanted',
  };
}

function offersToReplicate({ vmid }: GuestDetail, { to, wouldNotStart, fails }: Survival): CommandOffer[] {
  const target = wouldNotStart[0]?.node;
  // One more replica helps where it is the first, or the last that is missing.
  const helps = wouldNotStart.length === 1 || wouldNotStart.length === to.length;
  if (!target || !helps || fails?.kind !== 'disk' || fails.next) return [];
  const offer = { label: `Replicate ${vmid}`, command: 'replication add', options: { vmid: String(vmid), target } };
  // Where another node fits, the alert's step is to keep HA to that one, and this is only a second way.
  return [wouldNotStart.length === to.length ? { ...offer, style: 'primary' } : offer];
}
