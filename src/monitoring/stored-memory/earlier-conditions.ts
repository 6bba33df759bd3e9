import type { DetectorWorld } from '../../core/alerts/news.ts';
import { backupJobIncludes } from '../../core/pve/backup-jobs.ts';
import type { BackupAgeMemory } from '../conditions/backup-age.ts';
import { unexpectedVotes, type VotesMemory } from '../conditions/votes.ts';
import type { OpenTroubles } from '../systems/tracking.ts';

/** Up to 0.3.0 each condition kept its open alerts in a form of its own. This is the one reader of those forms. */

export type ByKey<T> = Record<string, T>;

interface EarlierMemories {
  certificates?: { told: ByKey<{ notAfter: number; severity: string }>; failed?: ByKey<number> };
  links?: { told?: ByKey<{ startedAt: number }> };
  quorum?: {
    votes?: VotesMemory & { told?: { since: number } };
    qdevice?: { state: string; since: number };
    noQdeviceAt?: number;
  };
  guests?: { down: ByKey<{ ranAt: number; type: string; node: string; told?: true }> };
  halted?: { halted?: ByKey<{ since: number; state?: string; told?: true }> };
  twice?: { nodes: ByKey<{ told?: object }> };
  coverage?: BackupAgeMemory & { toldNone: number[]; toldOld: number[]; toldOn?: string[]; toldLast?: ByKey<number> };
}

/** Takes the memories of all detectors, by name, and returns them in today's form. */
export function carryOverConditions(stored: ByKey<object>, listed: DetectorWorld['guests']): ByKey<object> {
  const { certificates, coverage, ...kept } = stored as EarlierMemories;
  const { links, quorum, guests, halted, twice } = kept;
  const parts: ByKey<object> = kept;
  const carryOver = (name: string, memory: object) => {
    const open: OpenTroubles<object> = {};
    parts[name] = { ...memory, open };
    return open;
  };

  if (certificates) {
    const open = carryOver('node certificates', {});
    for (const [key, { notAfter: time, severity }] of Object.entries(certificates.told)) {
      const [node, file] = key.split('/');
      open[`certificate/${key}`] = { since: 0, told: { node, file, time, severity } };
    }
    for (const [node, time] of Object.entries(certificates.failed ?? {}))
      open[`certificate/${node}/acme`] = { since: time, told: { node, time } };
  }
  if (links?.told) {
    const open = carryOver('links', { ...links, told: undefined });
    for (const [link, { startedAt, ...told }] of Object.entries(links.told))
      open[`link/${link}`] = { since: startedAt, told: { ...told, link: Number(link) } };
  }
  if (quorum) {
    const { votes, qdevice, noQdeviceAt: _, ...own } = quorum;
    parts['quorum'] = own;
    const openVotes = votes && carryOver('votes', { ...votes, told: undefined });
    if (openVotes && votes.told)
      openVotes['quorum/votes'] = { since: votes.told.since, told: unexpectedVotes(votes)[0]?.told };
    const openQdevice = qdevice && carryOver('qdevice', { qdevice });
    if (openQdevice && qdevice.state === 'lost') openQdevice['quorum/qdevice'] = { since: qdevice.since, told: {} };
  }
  if (guests && !('open' in guests)) {
    const open = carryOver('guests', guests);
    for (const [vmid, { ranAt, type, node, told }] of Object.entries(guests.down))
      if (told) open[`guest/${vmid}`] = { since: ranAt, told: { vmid: Number(vmid), type, node } };
  }
  if (halted?.halted) {
    const open = carryOver('halted', {});
    for (const [vmid, { told, since, ...state }] of Object.entries(halted.halted))
      open[`guest/${vmid}/halted`] = { since, told: told && { ...state, vmid: Number(vmid) } };
  }
  if (twice && !('open' in twice)) {
    const open = carryOver('twice', twice);
    for (const [node, { told }] of Object.entries(twice.nodes))
      if (told) open[`twice/${node}`] = { since: 0, told: { ...told, node } };
  }
  if (coverage) {
    // 0.1.0 did not tell storages apart, and 0.2.0 did not keep when an old backup was made.
    const placesOf = (vmid: number) =>
      (coverage.jobs ?? [])
        .filter((job) => job.enabled && backupJobIncludes(job, listed[vmid] ?? { vmid }))
        .map(({ storage }) => `${vmid} ${storage}`);
    const { toldNone, toldOld, toldOn = toldOld.flatMap(placesOf), toldLast, ...own } = coverage;
    const old = toldLast ?? Object.fromEntries(toldOn.map((key) => [key, own.good[Number.parseInt(key, 10)] ?? 0]));
    const open = carryOver('backup coverage', { ...own, old });
    if (toldNone.length > 0) open['backup-coverage'] = { since: 0, told: { vmids: toldNone } };
    if (toldOld.length > 0)
      open['backup-age'] = { since: 0, told: { vmids: toldOld, places: coverage.toldOn?.toSorted() } };
  }
  return parts;
}
